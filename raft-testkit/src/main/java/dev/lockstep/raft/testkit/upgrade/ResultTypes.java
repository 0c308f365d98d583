package dev.lockstep.raft.testkit.upgrade;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The types of a release's results, read from a format description of {@code raft-jackson}. Two
 * descriptions show the constants and subtypes that an earlier release cannot decode, even if its
 * code is not at hand or no sample returns them.
 *
 * <p>The testkit cannot depend on that module or on Jackson. Patterns suffice, because recordings
 * fix the layout: members are sorted by name, and left out if they are zero or empty.
 */
final class ResultTypes {
    /** What a user does about a result that the previous release cannot decode. */
    static final String REMEDY =
            "If an old host or client receives it, a write is applied but ends in OutcomeUnknown,"
                    + " and a read fails. Return a new constant or subtype only from new commands and"
                    + " queries, or first deploy a release that declares it but never returns it. A"
                    + " new Optional component is skipped, and needs neither step.";

    private static final String TEXT = "\"((?:[^\"\\\\]|\\\\.)*+)\"";
    private static final Pattern ROOT = Pattern.compile("\\[\"result\",(\\d+)]");

    /** Matches the start of a node, or a whole member. */
    private static final Pattern PART =
            Pattern.compile(
                    "\\{\"kind\":%1$s|\\{(?:\"name\":%1$s,?)?(?:\"node\":(\\d+),?)?(?:\"omitted\":%1$s)?}"
                            .formatted(TEXT));

    private record Node(String kind, List<Member> members) {
        /** Matches the contents of a collection, which have no names, by their positions. */
        @Nullable Member counterpart(Member other, int position) {
            return other.name().isEmpty() && position < members.size()
                    ? members.get(position)
                    : members.stream()
                            .filter(member -> member.name().equals(other.name()))
                            .findFirst()
                            .orElse(null);
        }
    }

    private record Member(String name, int node) {}

    private final List<Node> nodes = new ArrayList<>();
    private final int root;

    /** The members that some earlier release lacks, by the positions of their node and in it. */
    private final Map<List<Integer>, String> missing = new LinkedHashMap<>();

    /** The members that some earlier release has. */
    private final Set<List<Integer>> known = new HashSet<>();

    /** The paths of the components that only an earlier release has, once for each that has it. */
    private final List<String> dropped = new ArrayList<>();

    private ResultTypes(String description, int root) {
        this.root = root;
        for (MatchResult part : PART.matcher(description).results().toList()) {
            if (part.group(1) != null) {
                nodes.add(new Node(part.group(1), new ArrayList<>()));
            } else {
                String name = part.group(2) == null ? "" : part.group(2);
                int node = part.group(3) == null ? 0 : Integer.parseInt(part.group(3));
                nodes.get(nodes.size() - 1).members().add(new Member(name, node));
            }
        }
    }

    private static @Nullable ResultTypes parse(String description) {
        Matcher root = ROOT.matcher(description);
        return description.startsWith("{\"Outline\":") && root.find()
                ? new ResultTypes(description, Integer.parseInt(root.group(1)))
                : null;
    }

    /**
     * Returns a warning for each constant and subtype that all earlier releases lack, and for each
     * component that only they all have. Descriptions in another format are ignored.
     */
    static List<String> additions(List<String> earlier, String current) {
        ResultTypes now = parse(current);
        if (now == null) {
            return List.of();
        }
        int releases = 0;
        for (String description : earlier) {
            ResultTypes before = parse(description);
            if (before != null) {
                releases++;
                now.compare(now.root, before, before.root, "", new HashSet<>());
            }
        }
        List<String> warnings = new ArrayList<>();
        now.missing.forEach(
                (member, name) -> {
                    if (!now.known.contains(member)) {
                        warnings.add("an earlier release cannot decode " + name + ". " + REMEDY);
                    }
                });
        for (String path : new LinkedHashSet<>(now.dropped)) {
            if (Collections.frequency(now.dropped, path) == releases) {
                warnings.add(
                        "a result no longer has the component "
                                + path
                                + ", so an old host or client cannot decode the result, unless it is"
                                + " optional there. Keep returning it under its stored name, with"
                                + " @JsonProperty if you rename it, or as a @Retired constant.");
            }
        }
        return warnings;
    }

    private void compare(
            int position,
            ResultTypes earlier,
            int theirs,
            String path,
            Set<List<Integer>> visited) {
        Node node = nodes.get(position);
        Node old = earlier.nodes.get(theirs);
        if (!node.kind().equals(old.kind()) || !visited.add(List.of(position, theirs))) {
            return;
        }
        for (Member member : old.members()) {
            if (node.kind().equals("record") && node.counterpart(member, 0) == null) {
                dropped.add(path + "/" + member.name());
            }
        }
        for (int i = 0; i < node.members().size(); i++) {
            Member member = node.members().get(i);
            Member counterpart = old.counterpart(member, i);
            if (counterpart != null) {
                known.add(List.of(position, i));
                String inner = member.name().isEmpty() ? path : path + "/" + member.name();
                compare(member.node(), earlier, counterpart.node(), inner, visited);
            } else if (!node.kind().equals("record")) {
                missing.putIfAbsent(
                        List.of(position, i),
                        "the new %s \"%s\" in a result%s"
                                .formatted(
                                        node.kind().equals("enum") ? "constant" : "subtype",
                                        member.name(),
                                        path.isEmpty() ? "" : " at " + path));
            }
        }
    }
}
