package dev.lockstep.raft.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A key in its canonical spelling.
 *
 * @param group the result of {@link #foldGroup}, or empty for a key of the host
 * @param name one of {@link Keys#ALL}
 */
record KeyName(String group, String name) {
    private static final Pattern PREFIX = Pattern.compile("(?i)^lockstep[._-]");
    private static final Pattern GROUP = Pattern.compile("(?i)groups[._-]([\\w.-]+)");
    private static final Pattern SEPARATOR = Pattern.compile("[._-]");

    /** Twice the longest key, with its prefix and a group's name. It bounds the search. */
    static final int MAX_LENGTH = 256;

    private static final Map<String, String> BY_FOLDED_NAME =
            Keys.ALL.stream().collect(Collectors.toUnmodifiableMap(KeyName::fold, key -> key));

    /** Returns null for an unknown key. */
    static @Nullable KeyName parse(String spelling) {
        for (Split split : splits(spelling)) {
            String name = BY_FOLDED_NAME.get(split.rest());
            if (name != null) {
                return new KeyName(foldGroup(split.group()), name);
            }
        }
        return null;
    }

    /** Returns the known key that is most similar to an unknown one. */
    static String nearest(String spelling) {
        return nearest(spelling, List.of());
    }

    /** Like {@link #nearest(String)}, but also considers an application's keys. */
    static String nearest(String spelling, Collection<String> applicationKeys) {
        List<String> hostKeys = new ArrayList<>(Keys.ALL);
        hostKeys.addAll(applicationKeys);
        String nearest = "";
        double best = Double.MAX_VALUE;
        for (Split split : splits(spelling.replaceFirst("(?i)group(?=[._-])", "groups"))) {
            boolean forHost = split.group().isEmpty();
            for (String name : forHost ? hostKeys : Keys.PER_GROUP) {
                String withoutSection = name.substring(name.indexOf('.') + 1);
                double distance =
                        Math.min(
                                distance(split.rest(), fold(name)),
                                distance(split.rest(), fold(withoutSection)));
                if (!split.rest().isEmpty() && fold(name).startsWith(split.rest())) {
                    distance /= 2; // probably an abbreviation
                }
                if (distance < best) {
                    best = distance;
                    nearest = forHost ? name : "groups." + split.group() + "." + name;
                }
            }
        }
        return nearest;
    }

    static String fold(String spelling) {
        return SEPARATOR.matcher(spelling).replaceAll("").toLowerCase(Locale.ROOT);
    }

    static String foldWithoutPrefix(String spelling) {
        return fold(PREFIX.matcher(Values.strip(spelling)).replaceFirst(""));
    }

    /** Keeps the positions of separators, so that shard-1-11 and shard-11-1 stay distinct. */
    static String foldGroup(String group) {
        return SEPARATOR.matcher(group).replaceAll("-").toLowerCase(Locale.ROOT);
    }

    /** Lists the ways to divide a key into group and option, the longest option first. */
    private static List<Split> splits(String spelling) {
        String key = PREFIX.matcher(Values.strip(spelling)).replaceFirst("");
        if (key.length() > MAX_LENGTH) {
            return List.of();
        }
        List<Split> splits = new ArrayList<>();
        Matcher group = GROUP.matcher(key);
        if (group.matches()) {
            String rest = group.group(1);
            // Dots take precedence: groups.web-host.cache-bytes does not mean host-cache-bytes.
            for (String separators : List.of(".", "_-")) {
                for (int i = 1; i < rest.length(); i++) {
                    if (separators.indexOf(rest.charAt(i)) >= 0) {
                        splits.add(new Split(rest.substring(0, i), fold(rest.substring(i))));
                    }
                }
            }
        }
        splits.add(new Split("", fold(key)));
        return splits;
    }

    /** Returns the Levenshtein distance relative to the longer string. */
    private static double distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        Arrays.setAll(row, j -> j);
        for (int i = 0; i < a.length(); i++) {
            int diagonal = row[0]++;
            for (int j = 0; j < b.length(); j++) {
                int substitution = diagonal + (a.charAt(i) == b.charAt(j) ? 0 : 1);
                diagonal = row[j + 1];
                row[j + 1] = Math.min(substitution, Math.min(row[j], row[j + 1]) + 1);
            }
        }
        return (double) row[b.length()] / Math.max(a.length(), b.length());
    }

    private record Split(String group, String rest) {}
}
