package dev.lockstep.raft.runtime.balance;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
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
        int first = new SplittableRandom(voters.toString().hashCode()).nextInt(eligible.size());
        List<NodeId> sources = new ArrayList<>();
        List<NodeId> targets = new ArrayList<>();
        for (int i = 0; i < eligible.size(); i++) {
            NodeId node = eligible.get(i);
            boolean leadsOneMore =
                    Math.floorMod(i - first, eligible.size()) < total % eligible.size();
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
