package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Overloads three hosts, on real threads, files and sockets, through each kind of client. */
class OverloadContractTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LONG_HINT = Duration.ofMillis(300);

    @Nested
    class Local extends Contract {
        @Override
        GroupClient connect(String node) {
            return cluster.local(node);
        }
    }

    @Nested
    class Remote extends Contract {
        @Override
        GroupClient connect(String node) throws IOException {
            return connect(node, TIMEOUT);
        }

        private GroupClient connect(String node, Duration timeout) throws IOException {
            return cluster.remote(
                    seeded(cluster.serve(node, ClientServer.builder())).timeout(timeout));
        }

        @Test
        @Tag("slow")
        void commandsThatWouldMissTheClientsShorterTimeoutAreNotSent() throws IOException {
            start();
            GroupClient group = connect(leader(), Duration.ofSeconds(1));
            until(() -> failure(group.read(Payload.EMPTY)) == null);
            stall();
            List<CompletableFuture<Payload>> calls = new ArrayList<>();
            until(() -> failure(send(group::propose, 1000, calls)) instanceof Overloaded);
            resume();
            assertOutcomesMatchTheLog(calls);
        }

        @Test
        @Tag("slow")
        void commandsThatFillTheirWindowDoNotHoldUpReads() throws IOException {
            start();
            String leader = leader();
            GroupClient group = connect(leader);
            group.read(Payload.EMPTY).join();
            cluster.partitioned.add(leader);
            CompletableFuture<Payload> last = send(group::propose, 3000, new ArrayList<>());
            assertThat(group.read(Payload.EMPTY, ReadLevel.LOCAL).join().asLong()).isZero();
            assertThat(last).isNotDone();
            cluster.partitioned.clear();
        }
    }

    abstract static class Contract {
        @TempDir Path directory;
        TestCluster cluster;
        private final Map<String, Recorder> machines = new ConcurrentHashMap<>();
        private volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

        /** Returns a client that starts at a host. */
        abstract GroupClient connect(String node) throws IOException;

        /** Records its commands, and does nothing while the test stalls it. */
        private final class Recorder extends TestCluster.Counter {
            private final Queue<Long> applied = new ConcurrentLinkedQueue<>();
            private volatile boolean stalled;

            private void passGate() {
                stalled = !gate.isDone();
                gate.join();
            }

            @Override
            public Payload apply(Command command, EventSink events) {
                passGate();
                applied.add(command.payload().asLong());
                return super.apply(command, (topic, data) -> {});
            }

            @Override
            public Payload query(Payload query) {
                passGate();
                return super.query(query);
            }
        }

        @BeforeEach
        void create() {
            cluster = new TestCluster(directory);
            cluster.options.proposalTimeout(TIMEOUT);
        }

        void start() throws IOException {
            for (String node : NODES) {
                cluster.reserve(node);
            }
            for (String node : NODES) {
                machines.put(node, new Recorder());
                cluster.host(node).open("g", machines.get(node));
            }
            NODES.forEach(node -> cluster.local(node).awaitReady().join());
        }

        @AfterEach
        void close() throws IOException {
            resume();
            cluster.close();
        }

        @Test
        @Tag("slow")
        void floodCausesNoElectionAndLosesNoWrite() throws IOException {
            cluster.options
                    .electionTimeout(Duration.ofSeconds(5)) // a busy machine stands still at times
                    .maxUncommittedBytes(32 << 10)
                    .maxPendingBytes(128 << 10);
            start();
            String leader = leader();
            long term = cluster.local(leader).status().term();
            List<CompletableFuture<Long>> floods = new ArrayList<>();
            for (String node : NODES) {
                GroupClient group = connect(node);
                floods.add(CompletableFuture.supplyAsync(() -> flood(group)));
            }
            long done = floods.stream().mapToLong(CompletableFuture::join).sum();

            assertThat(done).isPositive();
            assertThat(leader()).isEqualTo(leader);
            assertThat(cluster.local(leader).status().term()).isEqualTo(term);
            for (String node : NODES) {
                assertThat(cluster.local(node).read(Payload.EMPTY).join().asLong()).isEqualTo(done);
            }
        }

        /** Returns the number of successes. A remote client may retry until all succeed. */
        private static long flood(GroupClient group) {
            List<CompletableFuture<Payload>> calls = new ArrayList<>();
            var unused = send(group::propose, 30_000, calls);
            List<RaftException> failures =
                    calls.stream().map(TestCluster::failure).filter(Objects::nonNull).toList();
            assertThat(failures).allMatch(Overloaded.class::isInstance);
            return (long) calls.size() - failures.size();
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        @Tag("slow")
        void stalledLeaderRejectsWritesWithAGrowingHintAndRecovers(boolean inSession)
                throws IOException {
            cluster.options.maxUnappliedBytes(Entry.OVERHEAD_BYTES + 8);
            start();
            String leader = leader();
            GroupClient group = connect(leader);
            RaftSession session = group.openSession().join();
            Function<Payload, CompletableFuture<Payload>> write =
                    inSession ? session::propose : group::propose;
            List<CompletableFuture<Payload>> calls = new ArrayList<>();
            stall();
            // Not through the client, which would retry nothing while this one is in flight.
            CompletableFuture<Payload> first =
                    firstToStall(leader, () -> send(cluster.local(leader)::propose, 1, calls));
            until(() -> cluster.local(leader).status().backlog().unappliedBytes() > 0);
            awaitLongHint(() -> send(write, 1, calls));
            resume();
            assertThat(first.join().asLong()).isEqualTo(1);
            until(() -> failure(send(write, 1, calls)) == null);
            assertOutcomesMatchTheLog(calls);
        }

        @Test
        @Tag("slow")
        void stalledFollowerRejectsReadsWithAGrowingHint() throws IOException {
            cluster.options.maxPendingBytes(1);
            start();
            String follower = follower();
            GroupClient group = connect(follower);
            stall();
            CompletableFuture<Payload> first =
                    firstToStall(follower, () -> group.read(Payload.EMPTY, ReadLevel.LOCAL));
            awaitLongHint(() -> group.read(Payload.EMPTY, ReadLevel.LOCAL));
            resume();
            assertThat(first.join().asLong()).isZero();
        }

        @Test
        @Tag("slow")
        void transferUnderOverloadKeepsOrderAndReportsTrueOutcomes() throws IOException {
            cluster.options.maxUncommittedBytes(4 << 10);
            start();
            String leader = leader();
            GroupClient group = connect(leader);
            RaftSession session = group.openSession().join();
            List<CompletableFuture<Payload>> calls = new ArrayList<>();
            CompletableFuture<?> transfer = null;
            for (int round = 0; round < 40; round++) {
                var unused = send(round % 2 == 0 ? group::propose : session::propose, 50, calls);
                if (round == 20) {
                    transfer = cluster.local(leader).transferLeadership(NodeId.of(follower()));
                }
            }
            var unusedFailure = failure(transfer); // it can time out on a busy machine
            assertOutcomesMatchTheLog(calls);
        }

        /** Repeats a call until it reaches a state machine. Earlier work may still fill a limit. */
        private CompletableFuture<Payload> firstToStall(
                String node, Supplier<CompletableFuture<Payload>> call) {
            Recorder machine = machines.get(node);
            AtomicReference<CompletableFuture<Payload>> latest = new AtomicReference<>(call.get());
            until(
                    () -> {
                        if (latest.get().isDone()) {
                            latest.set(call.get());
                        }
                        return machine.stalled;
                    });
            return latest.get();
        }

        private static void awaitLongHint(Supplier<CompletableFuture<?>> call) {
            until(
                    () ->
                            failure(call.get()) instanceof Overloaded overloaded
                                    && overloaded.retryAfter().compareTo(LONG_HINT) > 0);
        }

        /** Sends commands that hold their position in a list of calls, and returns the last. */
        static CompletableFuture<Payload> send(
                Function<Payload, CompletableFuture<Payload>> write,
                int count,
                List<CompletableFuture<Payload>> calls) {
            for (int i = 0; i < count; i++) {
                calls.add(write.apply(Payload.of(calls.size())));
            }
            return calls.get(calls.size() - 1);
        }

        /** Checks that the successes were applied once and in order, and no rejected command. */
        void assertOutcomesMatchTheLog(List<CompletableFuture<Payload>> calls) {
            List<RaftException> failures = calls.stream().map(TestCluster::failure).toList();
            String leader = leader();
            until(() -> failure(cluster.local(leader).propose(Payload.of(-1))) == null);
            // It may have lost its leadership, and then responds before it has applied.
            until(() -> failure(cluster.local(leader).read(Payload.EMPTY)) == null);
            List<Long> definite =
                    machines.get(leader).applied.stream()
                            .filter(position -> position >= 0)
                            .filter(
                                    position -> {
                                        RaftException failure = failures.get(position.intValue());
                                        return failure == null || failure instanceof NotDone;
                                    })
                            .toList();
            assertThat(definite)
                    .isEqualTo(
                            LongStream.range(0, calls.size())
                                    .filter(position -> failures.get((int) position) == null)
                                    .boxed()
                                    .toList());
        }

        void stall() {
            gate = new CompletableFuture<>();
        }

        void resume() {
            gate.complete(true);
        }

        String leader() {
            return cluster.local("n1").awaitLeader().join().value();
        }

        private String follower() {
            return leader().equals("n1") ? "n2" : "n1";
        }
    }
}
