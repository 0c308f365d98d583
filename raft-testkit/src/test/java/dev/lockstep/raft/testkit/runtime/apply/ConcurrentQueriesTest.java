package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks, among other things, that concurrent queries keep their read level. */
class ConcurrentQueriesTest {
    private static final Payload ONE = Payload.of(1);
    private static final Payload CHEAP = Payload.of("cheap");
    private static final int THREADS_PER_GROUP = 4;

    private final AtomicInteger decoded = new AtomicInteger();
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger views = new AtomicInteger();
    private final CountDownLatch release = new CountDownLatch(1);
    private RaftCluster cluster;
    private Consumer<Duration> sleeper;

    @AfterEach
    void close() {
        release.countDown();
        cluster.close();
    }

    @Test
    @Tag("slow")
    void blockedThreadsDelayOnlyTheirOwnReads() {
        cluster = RaftCluster.real(1);
        cluster.options(
                RaftOptions.defaults().with().proposalTimeout(Duration.ofMinutes(2)).build());
        RaftGroup group = cluster.open("sum", Sum::new).onLeader();
        List<CompletableFuture<Payload>> blocked = reads(group, 2, "latch");
        cluster.waitUntil("both queries run", () -> started.get() == 2);

        assertThat(group.propose(ONE).join()).isEqualTo(ONE);
        assertThat(group.read(CHEAP).join()).isEqualTo(ONE);
        assertThat(group.read(Payload.of("fast")).join()).isEqualTo(ONE);
        assertThat(blocked).noneMatch(CompletableFuture::isDone);

        release.countDown();
        assertThat(blocked).allMatch(read -> read.join().asLong() == 0);
        assertThat(views).hasValue(0);
    }

    static Stream<ReadLevel> levels() {
        return Stream.of(
                ReadLevel.LINEARIZABLE,
                ReadLevel.LEASE,
                ReadLevel.LOCAL,
                ReadLevel.sequential(1),
                ReadLevel.boundedStaleness(Duration.ofSeconds(1)));
    }

    @ParameterizedTest
    @MethodSource("levels")
    void resultAndIndexAreThoseOfTheCapture(ReadLevel level) {
        RaftGroup group = simulate(3);
        Stamped write = group.proposeStamped(ONE).join();
        CompletableFuture<Stamped> slow = group.readStamped(Payload.of("PT3S"), level);
        cluster.waitUntil("the query runs", () -> started.get() == 1);

        assertThat(group.propose(ONE).join().asLong()).isEqualTo(2);
        assertThat(slow).isNotDone();
        assertThat(slow.join()).isEqualTo(write);
        assertThat(started).as("a query that outlasts a lease runs once").hasValue(1);
    }

    @Test
    void declinedQueryIsDecodedOnce() {
        assertThat(simulate(1).read(CHEAP).join().asLong()).isZero();
        assertThat(decoded).hasValue(1);
        assertThat(started).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"fail to prepare", "fail to run"})
    void exceptionFailsOnlyItsRead(String query) {
        RaftGroup group = simulate(1);
        for (CompletableFuture<Payload> read : reads(group, 2 * THREADS_PER_GROUP, query)) {
            assertThat(failure(read).reason()).isEqualTo(NotDone.Reason.QUERY_FAILED);
            assertThat(failure(read)).hasRootCauseMessage(query);
        }
        assertThat(group.read(Payload.of("fast")).join().asLong()).isZero();
        assertThat(views).hasValue(0);
    }

    @Test
    void waitingReadsHoldNoViewAndBlockNothingElse() {
        RaftGroup group = simulate(1);
        RaftGroup other = cluster.open("other", Sum::new).onLeader();
        List<CompletableFuture<Payload>> reads = reads(group, 3 * THREADS_PER_GROUP, "PT2S");
        cluster.pass(Duration.ofMillis(500));

        assertThat(views).hasValue(THREADS_PER_GROUP);
        assertThat(group.propose(ONE).join()).isEqualTo(ONE);
        assertThat(group.read(CHEAP).join()).isEqualTo(ONE);
        assertThat(other.read(Payload.of("fast")).join().asLong()).isZero();
        assertThat(reads).noneMatch(CompletableFuture::isDone);
        assertThat(reads.stream().map(read -> (int) read.join().asLong()))
                .containsExactly(0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1);
    }

    @Test
    void groupGetsOneSpareThreadWhenTheSharedOnesAreBusy() {
        List<RaftGroup> groups = new ArrayList<>(List.of(simulate(1)));
        for (int i = 0; i < 4; i++) {
            groups.add(cluster.open("group" + i, Sum::new).onLeader());
        }
        List<CompletableFuture<Payload>> reads = new ArrayList<>();
        groups.forEach(group -> reads.addAll(reads(group, THREADS_PER_GROUP, "PT2S")));
        cluster.pass(Duration.ofSeconds(1));

        assertThat(started).hasValue(4 * THREADS_PER_GROUP + 1);
        assertThat(reads).hasSize(20).allMatch(read -> read.join().asLong() == 0);
    }

    @Test
    void readsThatWouldMissTheirDeadlineAreRejected() {
        RaftGroup group = simulate(1);
        reads(group, THREADS_PER_GROUP, "PT1S").forEach(CompletableFuture::join);
        List<CompletableFuture<Payload>> reads = reads(group, 100, "PT1S");
        cluster.pass(Duration.ofMillis(500));

        assertThat(reads.subList(40, 100))
                .allMatch(read -> read.isDone() && failure(read) instanceof Overloaded);
        assertThat(reads.subList(0, 30)).allMatch(read -> read.join().asLong() == 0);
    }

    @Test
    void readsTimeOutAndExpiredOnesNeverRun() {
        RaftGroup group = simulate(1);
        assertThat(reads(group, 2 * THREADS_PER_GROUP, "PT12S"))
                .allMatch(read -> failure(read).reason() == NotDone.Reason.BEHIND);

        assertThat(group.read(Payload.of("fast")).join().asLong()).isZero();
        assertThat(started).hasValue(THREADS_PER_GROUP + 1);
    }

    @Test
    void groupStopsOnlyAfterItsViewsAreClosed() {
        RaftGroup group = simulate(1);
        CompletableFuture<Payload> read = group.read(Payload.of("PT15S"));
        group.close();

        assertThat(failure(read)).isNotNull();
        assertThat(views).hasValue(1);
        group.stopped().join();
        assertThat(views).hasValue(0);
    }

    @Test
    void closingHostAnswersAcceptedReads() {
        List<CompletableFuture<Payload>> reads = reads(simulate(1), 6, "PT0.1S");
        cluster.stop("n1");

        assertThat(reads).allMatch(read -> read.join().asLong() == 0);
        assertThat(views).hasValue(0);
    }

    private RaftGroup simulate(int nodes) {
        cluster = RaftCluster.simulated(nodes, 1);
        cluster.options(RaftOptions.defaults().with().leaseReads(true).build());
        sleeper = cluster.sleeper();
        return cluster.open("sum", Sum::new).onLeader();
    }

    private static List<CompletableFuture<Payload>> reads(
            RaftGroup group, int count, String query) {
        return Stream.generate(() -> group.read(Payload.of(query))).limit(count).toList();
    }

    private NotDone failure(CompletableFuture<?> read) {
        return (NotDone) cluster.join(read.handle((result, failure) -> failure));
    }

    private Codecs<Long, String, Long> codecs() {
        Codec<Long> number = Codec.of(Payload::of, Payload::asLong);
        Codec<String> text =
                Codec.of(
                        Payload::of,
                        payload -> {
                            decoded.incrementAndGet();
                            return payload.asString();
                        });
        return new Codecs<>(number, text, number);
    }

    /** A query names its behavior or its duration. */
    private final class Sum extends TypedStateMachine<Long, String, Long> {
        private long sum;

        Sum() {
            super(codecs());
        }

        @Override
        protected Long apply(Long amount, Command entry, EventSink events) {
            sum += amount;
            return sum;
        }

        @Override
        protected Long read(String query) {
            return sum;
        }

        @Override
        protected PreparedQuery<Long> prepareRead(String query) {
            if (query.equals("cheap")) {
                return null;
            }
            if (query.equals("fail to prepare")) {
                throw new IllegalArgumentException(query);
            }
            long captured = sum;
            views.incrementAndGet();
            return new PreparedQuery<>() {
                @Override
                public Long run() throws IOException, InterruptedException {
                    started.incrementAndGet();
                    switch (query) {
                        case "fast" -> {}
                        case "latch" -> release.await();
                        case "fail to run" -> throw new IOException(query);
                        default -> sleeper.accept(Duration.parse(query));
                    }
                    return captured;
                }

                @Override
                public void close() {
                    views.decrementAndGet();
                }
            };
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = sum;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }
}
