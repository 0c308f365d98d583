package dev.lockstep.raft.testkit.runtime.subscription;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SubscriptionTest {
    private static final Payload A = Payload.of("a");
    private static final Duration SETTLE = Duration.ofSeconds(3);
    private final List<EventBatch> seen = new ArrayList<>();

    /** Counts commands, and publishes the count with the command as the topic. */
    private static class Counter implements PublishingStateMachine {
        long count;

        @Override
        public Payload apply(Command command, EventSink events) {
            events.publish(command.payload().asString(), Payload.of(++count));
            return Payload.of(count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = count;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private static final class DurableCounter extends Counter implements DurableStateMachine {
        final Map<Long, Note> notes = new HashMap<>();
        boolean broken;

        @Override
        public Payload apply(Command command) {
            return apply(command, EventSink.DISCARD);
        }

        @Override
        public List<Note> open() {
            return List.copyOf(notes.values());
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> changed) throws IOException {
            if (broken) {
                throw new IOException("broken store");
            }
            changed.forEach(note -> notes.put(note.key(), note));
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            notes.clear();
            count = 0;
        }
    }

    private List<Long> counts() {
        return seen.stream().map(batch -> batch.events().get(0).data().asLong()).toList();
    }

    private static void assertFails(CompletableFuture<?> future, NotDone.Reason reason) {
        assertThatThrownBy(future::join)
                .cause()
                .isInstanceOfSatisfying(
                        NotDone.class, e -> assertThat(e.reason()).isEqualTo(reason));
    }

    @Test
    void fromNowSkipsThePastAndARetryPublishesNothing() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            RaftGroup group = cluster.open("g", Counter::new).onLeader();
            group.propose(A).join();
            Subscription subscription = group.subscribeFromNow("a", seen::add).join();
            SessionCommand command = new SessionCommand(group.openSession().join().id(), 1, 1, A);
            group.proposeOnce(command).join();
            group.proposeOnce(command).join();
            group.propose(Payload.of("b")).join();
            cluster.pass(SETTLE);
            subscription.close();
            subscription.ended().join();
            group.propose(A).join();
            cluster.pass(SETTLE);
            assertThat(counts()).containsExactly(2L);
        }
    }

    @Test
    void quietSubscriberSurvivesARollingRestart() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 2)) {
            var group = cluster.open("g", Counter::new);
            long index = 0;
            for (String node : cluster.nodes()) {
                Subscription subscription = group.on(node).subscribe("quiet", index, seen::add);
                group.onLeader().propose(A).join();
                group.on(node).awaitReady().join();
                group.on(node).snapshot().join();
                cluster.stop(node);
                assertFails(subscription.ended(), NotDone.Reason.CLOSED);
                index = subscription.index();
                cluster.start(node);
            }
            group.onLeader().propose(Payload.of("quiet")).join();
            for (String node : cluster.nodes()) {
                group.on(node).awaitReady().join();
                assertThat(group.on(node).nextEvents("quiet", index).join().batches()).hasSize(1);
                assertThatThrownBy(group.on(node).nextEvents("", 0)::join)
                        .hasCauseInstanceOf(EventsCompacted.class);
            }
        }
    }

    @Test
    void removedReplicasAndWitnessesRefuse() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 3)) {
            var group = cluster.open("g", Counter::new);
            String leader = group.leader();
            String follower =
                    cluster.nodes().stream()
                            .filter(node -> !node.equals(leader))
                            .findFirst()
                            .orElseThrow();
            for (String node : List.of(follower, leader)) {
                Subscription subscription = group.on(node).subscribe("", 0, seen::add);
                group.onLeader()
                        .changeMembers(MembershipChange.builder().remove(node).build())
                        .join();
                assertFails(subscription.ended(), NotDone.Reason.CLOSED);
            }
            RaftGroup witness =
                    cluster.host(leader)
                            .openWitness("w", cluster.nodes().stream().map(NodeId::of).toList());
            assertFails(witness.nextEvents("", 0), NotDone.Reason.WITNESS);
            assertFails(witness.nextEvents("", EventPage.NOW), NotDone.Reason.WITNESS);
        }
    }

    @Test
    void durableMachinePublishesOnlyWhatItCommitsAfterOpening() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 4)) {
            String node = cluster.open("g", Counter::new).leader();
            DurableCounter machine = new DurableCounter();
            RaftGroup first = cluster.host(node).open("d", machine);
            long index = first.proposeStamped(A).join().index();
            first.close();
            first.stopped().join();
            RaftGroup second = cluster.host(node).open("d", machine);
            assertThatThrownBy(second.nextEvents("", index - 1)::join)
                    .hasCauseInstanceOf(EventsCompacted.class);
            Subscription subscription = second.subscribe("", index, seen::add);
            second.propose(A).join();
            machine.broken = true;
            assertThatThrownBy(second.propose(A)::join).hasCauseInstanceOf(OutcomeUnknown.class);
            assertFails(subscription.ended(), NotDone.Reason.HALTED);
            assertThat(counts()).containsExactly(2L);
        }
    }

    @Test
    void subscriberThatThrowsEndsBeforeItsBatch() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 5)) {
            RaftGroup group = cluster.open("g", Counter::new).onLeader();
            Subscription subscription =
                    group.subscribe(
                            "",
                            0,
                            batch -> {
                                throw new IllegalStateException("bad subscriber");
                            });
            long index = group.proposeStamped(A).join().index();
            assertThatThrownBy(subscription.ended()::join).hasRootCauseMessage("bad subscriber");
            assertThat(subscription.index()).isLessThan(index);
        }
    }

    @Test
    @Tag("slow")
    void blockedSubscribersDelayNoOthersAndAJvmErrorFailsParkedCalls() throws Exception {
        CompletableFuture<Void> release = new CompletableFuture<>();
        try (RaftCluster cluster = RaftCluster.real(1)) {
            String node = cluster.open("g", Counter::new).leader();
            RaftGroup group =
                    cluster.host(node)
                            .open(
                                    "e",
                                    new Counter() {
                                        @Override
                                        public Payload apply(Command command, EventSink events) {
                                            if (count == 3) {
                                                throw new OutOfMemoryError("injected");
                                            }
                                            return super.apply(command, events);
                                        }
                                    });
            for (int i = 0; i < 20; i++) {
                var unused =
                        group.subscribe("", 0, batch -> release.join())
                                .ended()
                                .exceptionally(error -> null);
            }
            CountDownLatch delivered = new CountDownLatch(30_000);
            for (int i = 0; i < 10_000; i++) {
                var unused =
                        group.subscribe("a", 0, batch -> delivered.countDown())
                                .ended()
                                .exceptionally(error -> null);
            }
            for (int i = 0; i < 3; i++) {
                group.propose(A).join();
            }
            assertThat(delivered.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(group.read(A).join().asLong()).isEqualTo(3);
            release.complete(null);
            var parked = group.nextEvents("", Long.MAX_VALUE);
            assertThatThrownBy(group.propose(A)::join).hasCauseInstanceOf(OutcomeUnknown.class);
            assertFails(parked, NotDone.Reason.HALTED);
        } finally {
            release.complete(null);
        }
    }

    @Test
    @Tag("slow")
    void simulationReportsNondeterministicEvents() {
        Random shared = new Random(1);
        Supplier<Counter> machine =
                () ->
                        new Counter() {
                            @Override
                            public Payload apply(Command command, EventSink events) {
                                events.publish("random", Payload.of(shared.nextLong()));
                                return Payload.EMPTY;
                            }
                        };
        assertThatThrownBy(() -> RaftSimulation.of(machine).commands(random -> A).run(1))
                .hasMessageContaining("the events of");
    }

    @Test
    @Tag("slow")
    void resumesWithoutGapOrDuplicateUnderFaults() {
        assertThat(runWithFaults(0)).isEqualTo(runWithFaults(0));
        for (long seed = 1; seed <= Long.getLong("seeds", 10); seed++) {
            runWithFaults(seed);
        }
    }

    /**
     * Moves a subscriber between replicas. The first node keeps all events, so it can always finish
     * there.
     */
    private List<Long> runWithFaults(long seed) {
        seen.clear();
        Random random = new Random(seed);
        List<Long> indexes = new ArrayList<>();
        try (RaftCluster cluster = RaftCluster.simulated(3, seed)) {
            var group = cluster.open("g", Counter::new);
            List<String> nodes = cluster.nodes();
            long index = 0;
            for (int round = 0; round < 40; round++) {
                Subscription subscription =
                        group.on(nodes.get(random.nextInt(3))).subscribe("", index, seen::add);
                for (String node : nodes) {
                    var unused = group.on(node).propose(A);
                }
                cluster.pass(Duration.ofMillis(random.nextInt(20)));
                String victim = nodes.get(random.nextInt(3));
                switch (random.nextInt(4)) {
                    case 0 -> {
                        cluster.kill(victim);
                        cluster.start(victim);
                    }
                    case 1 -> {
                        cluster.heal();
                        cluster.isolate(victim);
                    }
                    case 2 -> {
                        var unused = group.on(nodes.get(1 + random.nextInt(2))).snapshot();
                    }
                    default -> cluster.heal();
                }
                cluster.pass(Duration.ofMillis(random.nextInt(2000)));
                subscription.close();
                Throwable end = subscription.ended().handle((done, error) -> error).join();
                assertThat(end == null || RaftException.in(end) instanceof NotDone)
                        .as("seed %d: %s", seed, end)
                        .isTrue();
                index = subscription.index();
                indexes.add(index);
            }
            cluster.heal();
            cluster.pass(Duration.ofSeconds(15));
            long total = group.onLeader().propose(A).join().asLong();
            group.on(nodes.get(0)).subscribe("", index, seen::add);
            cluster.pass(SETTLE);
            assertThat(counts())
                    .as("seed %d", seed)
                    .hasSizeGreaterThan(20)
                    .isEqualTo(LongStream.rangeClosed(1, total).boxed().toList());
        }
        return indexes;
    }
}
