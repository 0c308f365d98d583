package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A replica whose state does not match its log is detected and halted. */
@Timeout(120)
class StateDivergenceTest {
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(600))
                    .proposalTimeout(Duration.ofSeconds(20))
                    .compareStateEvery(10)
                    .build();

    private final Map<String, Flippable> machines = new TreeMap<>();
    private final ConcurrentLinkedQueue<String> alarms = new ConcurrentLinkedQueue<>();
    private final ThreeHosts cluster = new ThreeHosts(OPTIONS).listenedToBy(node -> alarm());

    private static final class Flippable extends SumMachine {
        final AtomicLong flip = new AtomicLong();
        volatile Runnable beforeHash = () -> {};
        volatile Runnable beforeQuery = () -> {};

        @Override
        public Payload apply(Command command) {
            sum += flip.getAndSet(0);
            return super.apply(command);
        }

        @Override
        public OptionalLong stateHash() {
            beforeHash.run();
            return OptionalLong.of(sum);
        }

        @Override
        public Payload query(Payload question) {
            beforeQuery.run();
            return super.query(question);
        }
    }

    private RaftListener alarm() {
        return new RaftListener() {
            @Override
            public void statesDiffer(GroupId group, long index, String evidence) {
                alarms.add(group + " at " + index + ": " + evidence);
            }
        };
    }

    private void start(String node) throws IOException {
        machines.put(node, new Flippable());
        cluster.start(node, machines.get(node));
    }

    private void startAll() throws IOException {
        for (String node : ThreeHosts.NODES) {
            start(node);
        }
    }

    @AfterEach
    void stopAll() throws IOException {
        cluster.close();
    }

    private void propose(RaftGroup group, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            get(group.propose(Payload.of(1)));
        }
    }

    private void flipAndExpectToStop(String victim, String other) throws Exception {
        machines.get(victim).flip.set(1);
        RaftGroup stopped = cluster.on(victim);
        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(
                        () -> {
                            propose(cluster.on(other), 1);
                            return stopped.status().role() == Role.HALTED;
                        });
        Fault fault = stopped.status().fault();
        assertThat(fault.code()).isEqualTo(Fault.Code.STATE_DIVERGED);
        assertThat(fault.message()).contains("a majority of the full voters has");
        CompletableFuture<Payload> wrong = stopped.read(Payload.EMPTY, ReadLevel.LOCAL);
        assertThat(wrong)
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableThat()
                .withMessageContaining("STATE_DIVERGED");
        assertThat(stopped.transferLeadership(null))
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableThat()
                .withCauseInstanceOf(NotDone.class);
        for (String node : ThreeHosts.NODES) {
            if (!node.equals(victim)) {
                assertThat(cluster.on(node).status().fault()).as(node).isNull();
            }
        }
    }

    @Test
    void divergedFollowerHaltsAndRecoversFromItsLog() throws Exception {
        startAll();
        propose(cluster.on("n1"), 5);
        String victim = cluster.leader().equals("n3") ? "n2" : "n3";
        flipAndExpectToStop(victim, "n1");
        await().pollDelay(Duration.ZERO)
                .untilAsserted(
                        () -> assertThat(alarms).anyMatch(alarm -> alarm.contains(victim + "/")));
        cluster.stop(victim);
        start(victim);
        propose(cluster.on("n1"), 25);
        long right = get(cluster.on("n1").read(Payload.EMPTY, ReadLevel.LINEARIZABLE)).asLong();
        RaftGroup back = cluster.on(victim);
        assertThat(get(back.read(Payload.EMPTY, ReadLevel.LINEARIZABLE)).asLong()).isEqualTo(right);
        assertThat(back.status().fault()).isNull();
    }

    @Test
    void divergedLeaderHaltsAndTheOthersContinue() throws Exception {
        startAll();
        propose(cluster.on("n1"), 5);
        String victim = cluster.leader();
        String other = victim.equals("n1") ? "n2" : "n1";
        flipAndExpectToStop(victim, other);
        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(() -> get(cluster.on(other).propose(Payload.of(1))) != null);
    }

    private static Transport holdingVerdicts(Transport carrier, CompletableFuture<Void> released) {
        return new PassingTransport(carrier) {
            @Override
            public boolean send(NodeId to, Envelope envelope) {
                if (!(envelope.message() instanceof StateVerdict)) {
                    return super.send(to, envelope);
                }
                CompletableFuture<Void> unused = released.thenRun(() -> carrier.send(to, envelope));
                return true;
            }
        };
    }

    /** The query is running when the replica learns that it has diverged. */
    @Test
    void inFlightLocalReadFailsOnADivergedReplica() throws Exception {
        CompletableFuture<Void> queryBegun = new CompletableFuture<>();
        cluster.options(ThreeHosts.stableLeader(OPTIONS).build())
                .through(carrier -> holdingVerdicts(carrier, queryBegun));
        startAll();
        String victim = cluster.follower();
        Flippable machine = machines.get(victim);
        Hang hash = new Hang();
        Hang query = new Hang();
        RaftGroup wrong = cluster.on(victim);
        // Only a hash that reveals the difference may block: an opening replica hashes too.
        get(wrong.awaitReady());
        machine.flip.set(1);
        machine.beforeHash =
                () -> {
                    if (machine.flip.get() == 0) {
                        hash.here();
                    }
                };
        machine.beforeQuery = query::here;
        try {
            propose(cluster.on(cluster.leader()), 15);
            hash.awaitBegun();
            CompletableFuture<Payload> read = wrong.read(Payload.EMPTY, ReadLevel.LOCAL);
            hash.end();
            query.awaitBegun();
            queryBegun.complete(null);
            assertThat(read)
                    .failsWithin(Duration.ofSeconds(15))
                    .withThrowableThat()
                    .withMessageContaining("STATE_DIVERGED");
        } finally {
            hash.end();
            query.end();
        }
        cluster.stop(victim); // or the closing leader may wait for it to take over
    }

    @Test
    void replicasThatAgreeKeepRunning() throws Exception {
        cluster.options(ThreeHosts.stableLeader(OPTIONS).build());
        startAll();
        propose(cluster.on("n1"), 100);
        for (RaftGroup group : cluster.groups()) {
            propose(group, 10);
            assertThat(group.status().fault()).isNull();
        }
        assertThat(alarms).isEmpty();
    }
}
