package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells how groups get members again. {@code lockstep members} refuses the groups of a shard set,
 * which an offline tool can recognize only by their names.
 */
final class MemberAdvice {
    private static final Pattern SHARD = Pattern.compile("(.+)-\\d+-of-\\d+");
    private static final String DIRECTORY = "-directory";

    private final Collection<GroupId> groups;
    private final Map<GroupId, String> setByGroup = new HashMap<>();

    /** Advises on {@code groups}. The {@code others} only help to recognize a set's directory. */
    private MemberAdvice(Collection<GroupId> groups, Collection<GroupId> others) {
        this.groups = groups;
        Map<String, String> sets = new HashMap<>();
        for (GroupId group : Stream.concat(groups.stream(), others.stream()).toList()) {
            Matcher shard = SHARD.matcher(group.name());
            if (shard.matches()) {
                sets.put(group.name(), shard.group(1));
                sets.put(shard.group(1) + DIRECTORY, shard.group(1));
            }
        }
        for (GroupId group : groups) {
            String set = sets.get(group.name());
            if (set != null) {
                setByGroup.put(group, set);
            }
        }
    }

    static MemberAdvice of(DataDirectory directory, Collection<GroupId> groups) throws IOException {
        return new MemberAdvice(groups, directory.summary().groups());
    }

    /**
     * Creates the advice for all groups of a cluster. A group counts as a shard only if its
     * directory is among them.
     */
    static MemberAdvice ofCluster(Collection<GroupId> groups) {
        MemberAdvice advice = new MemberAdvice(groups, List.of());
        Set<String> names = groups.stream().map(GroupId::name).collect(Collectors.toSet());
        advice.setByGroup.values().removeIf(set -> !names.contains(set + DIRECTORY));
        return advice;
    }

    boolean isOfShardSet(GroupId group) {
        return setByGroup.containsKey(group);
    }

    /** Prints the given advice if it fits any of the groups, and that for each shard set. */
    void print(Terminal terminal, String forPlainGroups) {
        if (!setByGroup.keySet().containsAll(groups)) {
            terminal.print("%s", forPlainGroups);
        }
        printForShardSets(terminal);
    }

    void printForShardSets(Terminal terminal) {
        for (String set : new TreeSet<>(setByGroup.values())) {
            terminal.print(
                    "The shard set '%1$s' gives its groups their members when you run 'lockstep"
                            + " shards hosts NODE,... --set %1$s'.",
                    set);
        }
    }
}
