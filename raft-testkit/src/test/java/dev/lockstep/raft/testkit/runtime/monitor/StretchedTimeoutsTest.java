package dev.lockstep.raft.testkit.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Sum;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The situations that pull the stretching of timeouts in opposite directions: starved hosts need it
 * to last, and the others need it to end. Each row bounds the time in which a group takes no write,
 * with 1, 8 and 16 core loops, and prints it.
 */
@Tag("slow")
@Tag("simulation")
class StretchedTimeoutsTest {
    private static final long MILLI = 1_000_000;
    private static final int SEEDS = 3;

    private final List<StarvedHost> hosts = new ArrayList<>();
    private VirtualTime time;
    private SimulatedNetwork network;

    enum Situation {
        // The guarantee is a leader within four election timeouts.
        BLIP(48, 4, 4),
        LEADER_LOST_AFTER_CONGESTION(48, 4, 4),
        ONE_STALLED_LOOP(48, 4, 4),

        /** A group that stays on the host waits for one pause. */
        THRASHING_LEADER(48, 1, 5),

        /** Timeouts are four times as long, and with such round trips votes often split. */
        LEADER_LOST_DURING_CONGESTION(48, 45, 90),

        // Most writes must succeed within one proposal timeout.
        STARVED_HOSTS(100, 10, 60),
        FAILOVER_ONTO_A_STARVED_HOST(100, 10, 60);

        final int groups;
        final long nineInTenSeconds;
        final long allSeconds;

        Situation(int groups, long nineInTenSeconds, long allSeconds) {
            this.groups = groups;
            this.nineInTenSeconds = nineInTenSeconds;
            this.allSeconds = allSeconds;
        }
    }

    static Stream<Arguments> table() {
        return Stream.of(Situation.values())
                .flatMap(row -> Stream.of(1, 8, 16).map(loops -> Arguments.of(row, loops)));
    }

    @ParameterizedTest
    @MethodSource("table")
    void groupsTakeWritesInTime(Situation situation, int loops) throws IOException {
        List<Long> millis = new ArrayList<>();
        for (int seed = 1; seed <= SEEDS; seed++) {
            start(seed, loops, situation.groups);
            millis.addAll(run(situation, seed));
        }
        Collections.sort(millis);
        long ninthDecile = millis.get(millis.size() * 9 / 10);
        long longest = millis.get(millis.size() - 1);
        System.out.println(
                situation
                        + ", "
                        + loops
                        + " loops: nine in ten within "
                        + ninthDecile
                        + " ms, all within "
                        + longest
                        + " ms");

        assertThat(ninthDecile).isLessThanOrEqualTo(1_000 * situation.nineInTenSeconds);
        assertThat(longest).isLessThanOrEqualTo(1_000 * situation.allSeconds);
    }

    /** Each election would fail the writes in flight, and no other leader would do better. */
    @ParameterizedTest
    @CsvSource({"1, 400", "8, 400", "8, 800", "16, 800"})
    void repeatedBlipsStopCausingElections(int loops, long gapMillis) throws IOException {
        int elections = 0;
        for (int seed = 1; seed <= 4; seed++) { // single runs vary tenfold
            elections += electionsInBlips(seed, loops, gapMillis);
        }
        assertThat(elections / 4).as("of 288 stalls of a group").isLessThan(29);
    }

    private int electionsInBlips(long seed, int loops, long gapMillis) throws IOException {
        start(seed, loops, 48);
        for (int round = 0; round < 12; round++) {
            if (round == 6) {
                hosts.forEach(each -> each.elections = 0);
            }
            onEachLink((from, to) -> network.clog(from, to, Lane.CONTROL, 1_800 * MILLI));
            pass(1_800 + gapMillis);
        }

        assertThat(Collections.max(writeToAll())).isLessThanOrEqualTo(4_000);
        return hosts.stream().mapToInt(each -> each.elections).sum();
    }

    private List<Long> run(Situation situation, int seed) {
        return switch (situation) {
            case BLIP -> blip(seed < 3 ? 2_000 : 3_000);
            case THRASHING_LEADER -> thrash(100 + seed % 3 * 50);
            case LEADER_LOST_DURING_CONGESTION -> loseCongestedLeader(false);
            case LEADER_LOST_AFTER_CONGESTION -> loseCongestedLeader(true);
            case ONE_STALLED_LOOP -> loseLeaderAfterAStalledLoop();
            case STARVED_HOSTS ->
                    seed % 2 == 0 ? starve(0, 2_000, 2_000) : starve(500, 1_000, 2_000);
            case FAILOVER_ONTO_A_STARVED_HOST -> {
                hosts.get(0).process.kill();
                yield starve(0, 0, 2_000);
            }
        };
    }

    /** Stalls all links, which stay connected, and measures from the end of the stall. */
    private List<Long> blip(long millis) {
        onEachLink((from, to) -> network.clog(from, to, Lane.CONTROL, millis * MILLI));
        pass(millis);
        return writeToAll();
    }

    /** Pauses the leader for ever longer, and measures from the start of the twelfth pause. */
    private List<Long> thrash(long runMillis) {
        leadAllOnFirstHost();
        SimulatedProcess process = hosts.get(0).process;
        for (int round = 1; round < 12; round++) {
            process.pause();
            pass(Math.min(4_000, 800 * round));
            process.resume();
            pass(runMillis);
        }
        process.pause();
        time.after(4_000 * MILLI, "resume", process::resume);
        return writeToAll();
    }

    /**
     * Raises round trips to 1.2 s. The leader goes silent then, or two seconds after they are
     * normal.
     */
    private List<Long> loseCongestedLeader(boolean recoversFirst) {
        leadAllOnFirstHost();
        for (long millis : List.of(200L, 400L, 600L)) {
            onEachLink((from, to) -> network.slow(from, to, millis * MILLI));
            pass(3_000);
        }
        if (recoversFirst) {
            network.mendAll();
            pass(2_000);
        }
        hosts.get(0).process.pause();
        return writeToAll();
    }

    /** A host with one loop has no other, so it is paused as a whole. */
    private List<Long> loseLeaderAfterAStalledLoop() {
        leadAllOnFirstHost();
        StarvedHost leader = hosts.get(0);
        leader.stalledUntilNanos = time.now() + 10_000 * MILLI;
        if (leader.coreLoops.size() == 1) {
            leader.process.pause();
            time.after(10_000 * MILLI, "resume", leader.process::resume);
        }
        pass(13_000);
        leader.process.pause();
        return writeToAll();
    }

    /** Measures after a minute, with few enough writes that they do not add much load. */
    private List<Long> starve(long... costsMicros) {
        for (int i = 0; i < costsMicros.length; i++) {
            hosts.get(i).costNanos = costsMicros[i] * 1_000;
        }
        pass(60_000);
        return write(500, 5_000);
    }

    private List<Long> writeToAll() {
        return write(0, 250);
    }

    /**
     * Returns how long each group needs for one write through the second host, up to two minutes.
     */
    private List<Long> write(long spacingMillis, long retryMillis) {
        List<CompletableFuture<Long>> writes = new ArrayList<>();
        for (RaftGroup group : hosts.get(1).groups) {
            long startNanos = time.now();
            CompletableFuture<Void> written = new CompletableFuture<>();
            writes.add(written.thenApply(done -> (time.now() - startNanos) / MILLI));
            repeat(group, written, retryMillis);
            pass(spacingMillis);
        }
        for (int second = 0;
                second < 120 && !writes.stream().allMatch(CompletableFuture::isDone);
                second++) {
            pass(1_000);
        }
        return writes.stream().map(each -> each.getNow(120_000L)).toList();
    }

    private void repeat(RaftGroup group, CompletableFuture<Void> written, long retryMillis) {
        if (!written.isDone()) {
            var unused = group.propose(Payload.of(1)).thenRun(() -> written.complete(null));
            time.after(retryMillis * MILLI, "retry", () -> repeat(group, written, retryMillis));
        }
    }

    private void start(long seed, int loops, int groups) throws IOException {
        time = new VirtualTime(seed);
        network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        hosts.clear();
        for (int number = 0; number < 3; number++) {
            StarvedHost next = new StarvedHost(time, network, number, loops);
            hosts.add(next);
            for (int i = 0; i < groups; i++) {
                next.groups.add(next.host.open("g" + i, new Sum()));
            }
        }
        pass(3_000 + 37 * seed);
    }

    private void leadAllOnFirstHost() {
        for (StarvedHost other : hosts.subList(1, 3)) {
            for (RaftGroup group : other.groups) {
                var unused = group.transferLeadership(NodeId.of("n0"));
            }
        }
        pass(1_000);
        assertThat(hosts.get(0).groups).allMatch(group -> group.status().role() == Role.LEADER);
    }

    private void onEachLink(BiConsumer<NodeId, NodeId> action) {
        for (int from = 0; from < 3; from++) {
            for (int step = 1; step < 3; step++) {
                action.accept(NodeId.of("n" + from), NodeId.of("n" + (from + step) % 3));
            }
        }
    }

    private void pass(long millis) {
        time.runFor(millis * MILLI);
    }
}
