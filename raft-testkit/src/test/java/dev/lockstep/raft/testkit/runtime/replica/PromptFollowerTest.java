package dev.lockstep.raft.testkit.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** No everyday call waits for a heartbeat, which is 10 s here. */
@Tag("simulation")
class PromptFollowerTest {
    private static final Duration ROUND_TRIPS = Duration.ofMillis(100);
    private static final Duration SLEEP_AFTER = Duration.ofMinutes(1);
    private static final Payload SILENT = Payload.EMPTY;
    private static final Payload PUBLISHING = Payload.of("event");

    private final Set<String> quiescent = new HashSet<>();
    private RaftCluster cluster;
    private ReplicatedGroup<Counter> group;
    private String node;
    private Place place;

    enum Place {
        FOLLOWER,
        LEARNER,
        QUIESCENT_FOLLOWER
    }

    private static final class Counter implements PublishingStateMachine {
        private long count;

        @Override
        public Payload apply(Command command, EventSink events) {
            if (command.payload().equals(PUBLISHING)) {
                events.publish("count", Payload.of(count));
            }
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    static Stream<Arguments> places() {
        return Stream.of(Place.values())
                .flatMap(
                        place ->
                                LongStream.of(1, 2, 3).mapToObj(seed -> Arguments.of(place, seed)));
    }

    private RaftGroup start(Place chosen, long seed) {
        place = chosen;
        RaftOptions options =
                RaftOptions.defaults()
                        .with()
                        .electionTimeout(Duration.ofSeconds(30))
                        .heartbeatInterval(Duration.ofSeconds(10))
                        .proposalTimeout(Duration.ofMinutes(2))
                        .sleepAfter(place == Place.QUIESCENT_FOLLOWER ? SLEEP_AFTER : Duration.ZERO)
                        .build();
        cluster = RaftCluster.simulated(3, seed).options(options).listener(this::listenerOf);
        group = cluster.open("g", Counter::new);
        cluster.pass(Duration.ofMinutes(2));
        node = group.leader().equals("n1") ? "n2" : "n1";
        if (place == Place.LEARNER) {
            node = cluster.add();
            group.onLeader()
                    .changeMembers(MembershipChange.builder().addLearner(node).build())
                    .join();
            cluster.pass(Duration.ofMinutes(2));
        }
        return group.on(node);
    }

    private RaftListener listenerOf(String name) {
        return new RaftListener() {
            @Override
            public void sleeps(GroupId id, boolean asleep) {
                boolean unused = asleep ? quiescent.add(name) : quiescent.remove(name);
            }
        };
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void rest() {
        if (place == Place.QUIESCENT_FOLLOWER) {
            cluster.pass(SLEEP_AFTER.multipliedBy(3));
            assertThat(quiescent).contains(node);
        }
    }

    private String otherFollower() {
        return cluster.nodes().stream()
                .filter(each -> !each.equals(node) && !each.equals(group.leader()))
                .findAny()
                .orElseThrow();
    }

    private <T> T promptly(CompletableFuture<T> call) {
        cluster.pass(ROUND_TRIPS);
        assertThat(call).isCompleted();
        return call.join();
    }

    private Payload readAt(RaftGroup replica, Stamped written) {
        return promptly(replica.read(Payload.EMPTY, ReadLevel.sequential(written.index())));
    }

    @ParameterizedTest
    @MethodSource("places")
    void writesAndSessions(Place chosen, long seed) {
        RaftGroup replica = start(chosen, seed);
        rest();
        assertThat(promptly(replica.propose(SILENT)).asLong()).isEqualTo(1);
        rest();
        RaftSession session = promptly(replica.openSession());
        assertThat(promptly(session.propose(SILENT)).asLong()).isEqualTo(2);
        promptly(replica.awaitReady());
    }

    @ParameterizedTest
    @MethodSource("places")
    void readsThatFollowAWriteAtOnce(Place chosen, long seed) {
        RaftGroup replica = start(chosen, seed);
        List<ReadLevel> levels =
                List.of(
                        ReadLevel.LINEARIZABLE,
                        ReadLevel.LEASE,
                        ReadLevel.boundedStaleness(Duration.ofNanos(1)));
        for (RaftGroup writer : List.of(replica, group.onLeader())) {
            for (ReadLevel level : levels) {
                rest();
                Payload count = writer.propose(SILENT).join();
                assertThat(promptly(replica.read(Payload.EMPTY, level))).isEqualTo(count);
            }
            rest();
            Stamped written = writer.proposeStamped(SILENT).join();
            assertThat(readAt(replica, written)).isEqualTo(written.answer());
        }
    }

    @ParameterizedTest
    @MethodSource("places")
    void eventsFromTheFirstOn(Place chosen, long seed) {
        RaftGroup replica = start(chosen, seed);
        List<EventBatch> seen = new ArrayList<>();
        var subscription = replica.subscribe("count", 0, Runnable::run, seen::add);
        for (RaftGroup writer : List.of(group.onLeader(), replica, group.onLeader())) {
            rest();
            seen.clear();
            var event = writer.proposeStamped(PUBLISHING);
            promptly(writer.propose(SILENT)); // the event's commit is not the last

            assertThat(seen).extracting(EventBatch::index).containsExactly(event.join().index());
        }
        subscription.close();
    }

    @Test
    void sequentialReadAsksANewLeaderToo() {
        RaftGroup replica = start(Place.FOLLOWER, 1);
        RaftGroup leader = group.onLeader();
        String next = otherFollower();
        long last = leader.proposeStamped(SILENT).join().index();
        var read = replica.read(Payload.EMPTY, ReadLevel.sequential(last + 1));
        cluster.pass(ROUND_TRIPS);

        promptly(leader.transferLeadership(NodeId.of(next))); // its first entry has that index

        assertThat(promptly(read).asLong()).isEqualTo(1);
    }

    @Test
    void sequentialReadNeedsNoLeaderForAnIndexThatTheReplicaHas() {
        RaftGroup replica = start(Place.FOLLOWER, 1);
        Stamped written = replica.proposeStamped(SILENT).join();
        readAt(replica, written);
        cluster.isolate(node);
        var ahead = replica.read(Payload.EMPTY, ReadLevel.sequential(written.index() + 1));

        assertThat(readAt(replica, written)).isEqualTo(written.answer());
        cluster.pass(Duration.ofSeconds(90));
        assertThat(readAt(replica, written)).isEqualTo(written.answer());
        assertThat(ahead).isNotDone();
    }

    @RepeatedTest(30)
    void lateRefusalOfTheFormerLeaderDelaysNoCall(RepetitionInfo repetition) {
        int seed = repetition.getCurrentRepetition();
        RaftGroup replica = start(Place.FOLLOWER, seed);
        String next = otherFollower();
        RaftGroup leader = group.onLeader();
        long index = leader.proposeStamped(SILENT).join().index();
        var unusedTransfer = leader.transferLeadership(NodeId.of(next));
        for (int i = 0; i < 40; i++) {
            var unused =
                    replica.read(
                            Payload.EMPTY,
                            i < seed % 10 ? ReadLevel.sequential(index) : ReadLevel.LINEARIZABLE);
            cluster.pass(Duration.ofNanos(200_000));
        }
        cluster.pass(ROUND_TRIPS);

        assertThat(promptly(replica.propose(SILENT)).asLong()).isEqualTo(2);
    }

    @Test
    void pollingForAFutureIndexLetsTheGroupBecomeQuiescent() {
        RaftGroup replica = start(Place.QUIESCENT_FOLLOWER, 1);
        long next = replica.proposeStamped(SILENT).join().index() + 1;
        for (int poll = 0; poll < 10; poll++) {
            var unused = replica.read(Payload.EMPTY, ReadLevel.sequential(next));
            cluster.pass(SLEEP_AFTER.dividedBy(2));
        }
        assertThat(quiescent).contains(node);

        Stamped written = replica.proposeStamped(SILENT).join();

        assertThat(readAt(replica, written)).isEqualTo(written.answer());
    }

    @Test
    void commitWithoutAnEventIsNotAnnounced() {
        RaftGroup replica = start(Place.FOLLOWER, 1);
        promptly(group.onLeader().propose(PUBLISHING));
        promptly(group.onLeader().propose(SILENT));

        assertThat(promptly(replica.read(Payload.EMPTY, ReadLevel.LOCAL)).asLong()).isEqualTo(1);
    }
}
