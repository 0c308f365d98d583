package dev.lockstep.raft.runtime.balance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The transfers that each host chooses when all hosts balance at the same time. */
class LeaderSharesTest {
    private static List<NodeId> nodes(int count, int from) {
        List<NodeId> nodes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            nodes.add(NodeId.of("n" + (from + i)));
        }
        return nodes;
    }

    private static LeaderShares shares(Map<NodeId, Integer> led) {
        LeaderShares shares = new LeaderShares(List.copyOf(led.keySet()));
        led.forEach(
                (node, groups) -> {
                    for (int i = 0; i < groups; i++) {
                        shares.add(node);
                    }
                });
        return shares;
    }

    /**
     * Returns each host's share after all have made the transfers that they chose from these
     * counts.
     */
    private static Map<NodeId, Integer> afterTransfers(Map<NodeId, Integer> led) {
        List<NodeId> all = List.copyOf(led.keySet());
        Map<NodeId, Integer> after = new TreeMap<>(led);
        for (NodeId from : all) {
            shares(led)
                    .transfers(from, all)
                    .forEach(
                            (to, groups) -> {
                                after.merge(from, -groups, Integer::sum);
                                after.merge(to, groups, Integer::sum);
                            });
        }
        return after;
    }

    @Test
    void absenceOfANodeThatLeadsNothingMovesNothing() {
        for (int from = 0; from < 5; from++) {
            List<NodeId> all = nodes(5, from);
            Map<NodeId, Integer> led = new TreeMap<>();
            all.forEach(node -> led.put(node, led.isEmpty() ? 3 : 0));
            Map<NodeId, Integer> even = afterTransfers(led);
            for (NodeId absent : all.stream().filter(node -> even.get(node) == 0).toList()) {
                List<NodeId> rest = all.stream().filter(node -> !node.equals(absent)).toList();
                rest.forEach(node -> assertThat(shares(even).transfers(node, rest)).isEmpty());
            }
        }
    }

    @Test
    void sharesAreEvenAndStableAfterOneRoundOfAllHosts() {
        long seed = 7;
        Random random = new Random(seed);
        for (int run = 0; run < 500; run++) {
            TreeMap<NodeId, Integer> led = new TreeMap<>();
            for (NodeId node : nodes(1 + random.nextInt(7), 1)) {
                led.put(node, random.nextBoolean() ? 0 : random.nextInt(60));
            }
            int total = led.values().stream().mapToInt(groups -> groups).sum();
            int even = total / led.size();
            Map<NodeId, Integer> after = afterTransfers(led);
            String as = "seed " + seed + ", run " + run + ": " + led;
            assertThat(after.values())
                    .as(as)
                    .allMatch(groups -> groups == even || groups == even + 1);
            assertThat(after.values().stream().mapToInt(groups -> groups).sum())
                    .as(as)
                    .isEqualTo(total);
            assertThat(afterTransfers(after)).as(as).isEqualTo(after);
        }
    }

    /** If no two groups have the same voters, every share consists only of the remainder. */
    @Test
    void remainderVariesByVoterSet() {
        TreeMap<NodeId, Integer> first = new TreeMap<>();
        for (int i = 0; i < 300; i++) {
            List<NodeId> voters = nodes(3, i);
            TreeMap<NodeId, Integer> led = new TreeMap<>(Map.of(voters.get(0), 1));
            voters.forEach(node -> led.putIfAbsent(node, 0));
            Map<NodeId, Integer> after = afterTransfers(led);
            for (int place = 0; place < 3; place++) {
                first.merge(NodeId.of("at" + place), after.get(voters.get(place)), Integer::sum);
            }
        }
        assertThat(first.values()).allMatch(groups -> groups > 60);
    }

    @Test
    void ineligibleNodeGetsNoShare() {
        List<NodeId> all = nodes(3, 1);
        LeaderShares shares = shares(new TreeMap<>(Map.of(all.get(0), 10, all.get(1), 0)));
        assertThat(shares.transfers(all.get(0), all.subList(0, 2)))
                .containsExactly(Map.entry(all.get(1), 5));
        assertThat(shares.transfers(all.get(0), all.subList(0, 1))).isEmpty();
    }
}
