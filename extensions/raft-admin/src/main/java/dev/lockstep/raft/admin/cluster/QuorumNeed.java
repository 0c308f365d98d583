package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.admin.api.Members;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The voters that an unavailable group needs to elect a leader.
 *
 * @param configurations every configuration that a replica reports, because any may be current
 * @param working the voters that respond, have the group open and report no fault
 */
record QuorumNeed(Set<Members> configurations, Set<String> working) {
    Set<String> voters() {
        Set<String> voters = new TreeSet<>();
        for (Members members : configurations) {
            voters.addAll(members.voters());
            voters.addAll(members.outgoing());
        }
        return voters;
    }

    boolean hasWitness() {
        return configurations.stream().anyMatch(members -> !members.witnesses().isEmpty());
    }

    /** Returns whether the group can elect a leader with these nodes, whichever has the writes. */
    boolean isMetWith(Collection<String> started) {
        Predicate<String> runs = node -> working.contains(node) || started.contains(node);
        for (Members members : configurations) {
            for (List<String> voters : List.of(members.voters(), members.outgoing())) {
                int majority = voters.size() / 2 + 1;
                List<String> running = voters.stream().filter(runs).toList();
                long full = running.stream().filter(n -> !members.witnesses().contains(n)).count();
                // If the other voters are a majority, they may have committed writes that no
                // running full replica has.
                if (!voters.isEmpty()
                        && (running.size() < majority || voters.size() - full >= majority)) {
                    return false;
                }
            }
        }
        return true;
    }
}
