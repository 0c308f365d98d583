package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlannerTest {
    private static final UUID HISTORY = new UUID(0, 1);

    private static List<Layout.Host> hosts(int first, int last, IntFunction<String> zone) {
        return IntStream.rangeClosed(first, last)
                .mapToObj(i -> new Layout.Host(NodeId.of("n" + i), zone.apply(i), new UUID(0, i)))
                .toList();
    }

    private static ShardPlan plan(int count, List<Layout.Host> from, List<Layout.Host> to) {
        DirectoryState state = DirectoryState.created(Planner.first(count, 3, from, HISTORY));
        Layout next = Planner.next(state, List.of(), to, HISTORY);
        for (Layout.Assignment shard : next.shards()) {
            assertThat(shard.voters()).hasSize(3).doesNotHaveDuplicates().contains(shard.leader());
        }
        return Planner.describe(new ShardNames("s", count), state, next, node -> false);
    }

    private static int range(Map<NodeId, Integer> loads) {
        return Collections.max(loads.values()) - Collections.min(loads.values());
    }

    /** The minimum counts what hosts below the lower even share must gain. */
    @ParameterizedTest
    @CsvSource({
        "1024, 30, 1, 40, 0, 760",
        "1024, 40, 1, 30, 0, 760",
        "1024, 30, 2, 31, 0, 102",
        "1020, 30, 1, 39, 3, 702",
        "24, 3, 1, 6, 0, 36",
        "24, 6, 1, 5, 0, 12",
        "24, 3, 4, 6, 0, 72",
        "24, 6, 1, 6, 3, 0"
    })
    void loadsEndEvenWithinATenthOfTheFewestMoves(
            int count, int before, int first, int last, int zones, int minimum) {
        IntFunction<String> zone = i -> zones == 0 ? "" : "z" + i % zones;

        ShardPlan plan = plan(count, hosts(1, before, zone), hosts(first, last, zone));

        assertThat(range(plan.replicas())).isLessThanOrEqualTo(1);
        assertThat(range(plan.leaders())).isLessThanOrEqualTo(1);
        assertThat(plan.copies()).isBetween(minimum, minimum + minimum / 10);
    }

    @Test
    void zonesOutrankEvenLoads() {
        List<Layout.Host> lopsided = hosts(1, 6, i -> "z" + Math.min(i, 3));

        ShardPlan plan = plan(12, hosts(1, 6, i -> ""), lopsided);

        assertThat(plan.replicas().values()).containsExactly(12, 12, 3, 3, 3, 3);
    }

    @Test
    void randomListsRespectZonesAndAreStable() {
        Random random = new Random(1);
        for (int run = 0; run < 200; run++) {
            int count = 1 + random.nextInt(40);
            int zones = 1 + random.nextInt(5);
            List<Layout.Host> all = hosts(1, 12, i -> "z" + random.nextInt(zones));
            List<Layout.Host> to = all.subList(random.nextInt(4), 7 + random.nextInt(6));
            Layout first = Planner.first(count, 3, all.subList(0, 3 + random.nextInt(9)), HISTORY);

            Layout next = Planner.next(DirectoryState.created(first), List.of(), to, HISTORY);

            long available = to.stream().map(Layout.Host::zone).distinct().count();
            for (Layout.Assignment shard : next.shards()) {
                assertThat(shard.voters().stream().map(node -> next.host(node).zone()).distinct())
                        .hasSize((int) Math.min(available, 3));
            }
            Layout again =
                    Planner.next(DirectoryState.created(next), List.of(), to, new UUID(0, 2));
            assertThat(again.shards()).isEqualTo(next.shards());
        }
    }
}
