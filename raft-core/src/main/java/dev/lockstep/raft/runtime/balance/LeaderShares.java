package dev.lockstep.raft.runtime.balance;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Computes an even distribution of leaders over groups with the same voters. Each voter hosts all
 * these groups and sees the same counts, so all compute the same transfers without communicating.
 */
final class LeaderShares {
    private final List<NodeId> voters;
    private final TreeMap<NodeId, Integer> led = new TreeMap<>();

    /** Creates empty counts for a sorted list of voters. */
    LeaderShares(List<NodeId> voters) {
        this.voters = voters;
        voters.forEach(voter -> led.put(voter, 0));
    }

    /** Counts one group led by the given voter. */
    void add(NodeId leader) {
        led.merge(leader, 1, Integer::sum);
    }

    /** Returns whether the counts of these nodes differ by at most one. */
    boolean isEven(Collection<NodeId> nodes) {
        var counts = nodes.stream().mapToInt(node -> led.getOrDefault(node, 0)).summaryStatistics();
        return counts.getMax() - counts.getMin() <= 1;
    }

    /**
     * Returns how many groups a host should transfer to each other node. The host keeps at least
     * its even share, and no recipient exceeds its own.
     *
     * @param eligible the nodes eligible to lead; groups led by other nodes are ignored
     */
    Map<NodeId, Integer> transfers(NodeId from, List<NodeId> eligible) {
        int total = eligible.stream().mapToInt(node -> led.getOrDefault(node, 0)).sum();
        // The remainder goes to different nodes for each voter set. Otherwise a host in many small
        // sets would lead all their groups.
        int first = new SplittableRandom(voters.toString().hashCode()).nextInt(voters.size());
        // The order does not depend on eligibility, or a node that comes and goes would move groups
        // between the others.
        List<NodeId> order = new ArrayList<>(eligible);
        order.sort(
                Comparator.comparingInt(
                        node -> Math.floorMod(voters.indexOf(node) - first, voters.size())));
        List<NodeId> sources = new ArrayList<>();
        List<NodeId> targets = new ArrayList<>();
        for (int i = 0; i < eligible.size(); i++) {
            NodeId node = eligible.get(i);
            boolean leadsOneMore = order.indexOf(node) < total % eligible.size();
            int share = total / eligible.size() + (leadsOneMore ? 1 : 0);
            int more = led.getOrDefault(node, 0) - share;
            for (int each = 0; each < Math.abs(more); each++) {
                (more > 0 ? sources : targets).add(node);
            }
        }
        Map<NodeId, Integer> transfers = new TreeMap<>();
        for (int i = 0; i < sources.size(); i++) {
            if (sources.get(i).equals(from)) {
                transfers.merge(targets.get(i), 1, Integer::sum);
            }
        }
        return transfers;
    }
}
