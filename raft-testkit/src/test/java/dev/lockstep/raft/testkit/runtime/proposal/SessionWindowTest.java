package dev.lockstep.raft.testkit.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A renewing session with more commands than its window of 1,000, and the default timeout. */
class SessionWindowTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @AutoClose private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final Map<String, Integer> outcomes = new TreeMap<>();
    private ReplicatedGroup<Rising> group;
    private String leader;
    private String follower;
    private long sent;

    /** Counts the commands, which must be rising numbers. */
    private static final class Rising implements StateMachine {
        private final Runnable work;
        private long last;
        private long count;

        Rising(Runnable work) {
            this.work = work;
        }

        @Override
        public Payload apply(Command command) {
            work.run();
            assertThat(command.payload().asLong()).isGreaterThan(last);
            last = command.payload().asLong();
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long[] copy = {last, count};
            return out -> {
                out.writeLong(copy[0]);
                out.writeLong(copy[1]);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            last = in.readLong();
            count = in.readLong();
        }
    }

    private void start(Runnable work) {
        group = cluster.open("g", () -> new Rising(work));
        leader = group.leader();
        follower = leader.equals("n1") ? "n2" : "n1";
    }

    private RenewingSession<Payload, Payload> open(String node) {
        RenewingSession<Payload, Payload> session = group.on(node).renewingSession();
        send(session, 1);
        awaitOutcomes();
        return session;
    }

    private void send(RenewingSession<Payload, Payload> session, int commands) {
        for (int i = 0; i < commands; i++) {
            var unused =
                    session.propose(Payload.of(++sent))
                            .whenComplete(
                                    (result, cause) ->
                                            outcomes.merge(kind(cause), 1, Integer::sum));
        }
    }

    private static String kind(Throwable cause) {
        if (cause == null) {
            return "done";
        }
        return RaftException.in(cause) instanceof NotDone notDone
                ? notDone.reason().name()
                : "unknown";
    }

    private long ended() {
        return outcomes.values().stream().mapToInt(count -> count).sum();
    }

    private void awaitOutcomes() {
        cluster.waitUntil("all commands have ended", () -> ended() == sent);
    }

    private long applied() {
        return group.on(follower).read(Payload.EMPTY).join().asLong();
    }

    @Test
    void vanishedLeaderFailsNoneOfManyCommands() {
        start(() -> {});
        var session = open(follower);
        send(session, 20_000);
        cluster.waitUntil("some are done", () -> ended() > 3000);
        cluster.isolate(leader);
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys("done");
        assertThat(applied()).isEqualTo(sent);
        cluster.waitUntil(
                "no memory is left charged",
                () -> group.on(follower).status().backlog().pendingBytes() == 0);
    }

    @Test
    void producerThatSendsUntilItIsRefusedLeavesMemoryForOtherCalls() {
        cluster.options(RaftOptions.defaults().with().maxPendingBytes(1 << 20).build());
        start(() -> {});
        var session = open(follower);
        while (ended() == 1) {
            send(session, 1);
        }
        var read = group.on(follower).read(Payload.wrap(new byte[100_000]));
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys("done", "OVERLOADED");
        assertThat(outcomes).containsEntry("OVERLOADED", 1);
        assertThat(read.join().asLong()).isPositive();
    }

    @Test
    void outageOfHalfTheTimeoutIsNotOverload() {
        start(() -> {});
        var session = open(follower);
        cluster.isolate(follower);
        send(session, 5000);
        cluster.pass(TIMEOUT.dividedBy(2));
        cluster.heal();
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys("done");
    }

    @Test
    void commandsEndAtTheirDeadlineAndFewAreUnknownInALongOutage() {
        start(() -> {});
        var session = open(follower);
        cluster.isolate(follower);
        cluster.pass(Duration.ofSeconds(5));
        for (int second = 0; second < 30; second++) {
            assertThat(ended()).isGreaterThan(500L * (second - TIMEOUT.toSeconds()));
            send(session, 500);
            cluster.pass(Duration.ofMillis(1001));
        }
        cluster.heal();
        awaitOutcomes();
        assertThat(outcomes.getOrDefault("unknown", 0)).isLessThan(30);
        assertThat(outcomes.get("done")).isGreaterThan(3000);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "5, false"})
    @Tag("slow")
    @Tag("simulation")
    void sustainedOverloadIsRefusedWithADefiniteOutcome(int costMillis, boolean onLeader) {
        Consumer<Duration> sleeper = cluster.sleeper();
        start(() -> sleeper.accept(Duration.ofMillis(costMillis)));
        var session = open(onLeader ? leader : follower);
        for (int tick = 0; tick < 250; tick++) { // three times what the state machine can do
            send(session, 300 / costMillis);
            cluster.pass(Duration.ofMillis(100));
        }
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys("done", "OVERLOADED");
        assertThat(outcomes.get("done"))
                .isEqualTo((int) applied())
                .isGreaterThan(22_000 / costMillis);
    }

    @Test
    @Tag("slow")
    @Tag("simulation")
    void burstThatAPlainProposeFinishesInTimeIsNotRefused() {
        Consumer<Duration> sleeper = cluster.sleeper();
        start(() -> sleeper.accept(Duration.ofMillis(3)));
        send(open(leader), 2500);
        awaitOutcomes();
        assertThat(outcomes).containsOnlyKeys("done");
    }

    @ParameterizedTest
    @CsvSource({"stop, true", "stop, false", "kill, true", "kill, false"})
    void endOfItsHostEndsEveryCommand(String end, boolean opened) {
        start(() -> {});
        var session = opened ? open(follower) : group.on(follower).renewingSession();
        cluster.isolate(follower);
        send(session, 1);
        cluster.pass(Duration.ofSeconds(1));
        send(session, 1500);
        Consumer<String> ending = end.equals("stop") ? cluster::stop : cluster::kill;
        ending.accept(follower);
        send(session, 1);
        assertThat(ended()).isEqualTo(sent);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stampedIndexLetsAnotherReplicaShowTheWrite(boolean renewing) {
        start(() -> {});
        RaftGroup writer = group.on(leader);
        cluster.isolate(follower);
        long index =
                renewing
                        ? writer.renewingSession().proposeStamped(Payload.of(1L)).join().index()
                        : writer.openSession().join().proposeStamped(Payload.of(1L)).join().index();
        var read = group.on(follower).read(Payload.EMPTY, ReadLevel.sequential(index));
        cluster.pass(Duration.ofSeconds(1));
        assertThat(read).isNotDone();
        cluster.heal();
        assertThat(read.join().asLong()).isOne();
    }
}
