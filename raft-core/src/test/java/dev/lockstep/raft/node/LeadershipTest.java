package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Notifications of leadership, and the readiness of a replica. */
@Timeout(120)
class LeadershipTest {
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    // A pause of this length fails a transfer.
                    .electionTimeout(Duration.ofSeconds(4))
                    .proposalTimeout(Duration.ofSeconds(30))
                    .build();

    /** The notifications in order, each as node, + or -, and term. */
    private final List<String> notifications = new CopyOnWriteArrayList<>();

    /** The number of commands that each node had applied when it was notified of its leadership. */
    private final Map<String, Long> appliedThen = new ConcurrentHashMap<>();

    private final Map<String, Held> machines = new TreeMap<>();
    private final ThreeHosts cluster = new ThreeHosts(OPTIONS).listenedToBy(this::listener);

    /** Applies nothing while it is held. */
    private static final class Held extends SumMachine {
        volatile CountDownLatch free = new CountDownLatch(0);

        @Override
        public Payload apply(Command command) {
            try {
                free.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            return super.apply(command);
        }
    }

    private RaftListener listener(String node) {
        return new RaftListener() {
            @Override
            public void leadershipTaken(GroupId group, long term) {
                appliedThen.put(node, machines.get(node).applied.get());
                notifications.add(node + "+" + term);
            }

            @Override
            public void leadershipLost(GroupId group, long term) {
                notifications.add(node + "-" + term);
            }
        };
    }

    private void startAll() throws IOException {
        for (String node : ThreeHosts.NODES) {
            machines.put(node, new Held());
            cluster.start(node, machines.get(node));
        }
    }

    @AfterEach
    void stopAll() throws IOException {
        machines.values().forEach(machine -> machine.free.countDown());
        cluster.close();
    }

    @Test
    void leadershipIsAnnouncedOnlyAfterAcknowledgedWritesAreApplied() throws Exception {
        startAll();
        String first = cluster.leader();
        long firstTerm = cluster.on(first).status().term();
        await().until(() -> notifications.contains(first + "+" + firstTerm));
        String next = ThreeHosts.otherThan(first);
        CountDownLatch free = new CountDownLatch(1);
        machines.get(next).free = free;
        cluster.add(first, 5);
        assertThat(get(cluster.on(first).transferLeadership(NodeId.of(next))).value())
                .isEqualTo(next);
        await().until(() -> notifications.contains(first + "-" + firstTerm));
        await().until(() -> cluster.on(next).status().commit() > 6);
        assertThat(notifications).as("it leads, and hasn't applied anything").hasSize(2);
        free.countDown();
        long nextTerm = cluster.on(next).status().term();
        await().until(() -> notifications.contains(next + "+" + nextTerm));
        assertThat(nextTerm).isGreaterThan(firstTerm);
        assertThat(appliedThen).containsEntry(next, 5L);
        cluster.stop(next);
        assertThat(notifications).as("also when its host closes").contains(next + "-" + nextTerm);
    }

    @Test
    void replicaIsReadyOnceEarlierAcknowledgedWritesAreApplied() throws Exception {
        startAll();
        String leader = cluster.leader();
        String other = ThreeHosts.otherThan(leader);
        CountDownLatch free = new CountDownLatch(1);
        machines.get(other).free = free;
        cluster.add(leader, 5);
        CompletableFuture<Long> ready = cluster.on(other).awaitReady();
        await().until(() -> cluster.on(other).status().commit() >= 6);
        assertThat(ready).isNotDone();
        free.countDown();
        assertThat(get(ready)).isGreaterThanOrEqualTo(6);
        assertThat(get(cluster.on(other).read(Payload.EMPTY, ReadLevel.LOCAL)).asLong())
                .isEqualTo(5);
    }

    @Test
    void awaitReadyWithoutALeaderFailsOnClose() throws Exception {
        machines.put("n1", new Held());
        cluster.start("n1", machines.get("n1"));
        RaftGroup alone = cluster.on("n1");
        CompletableFuture<Long> ready = alone.awaitReady();
        CompletableFuture<NodeId> leader = alone.awaitLeader();
        alone.close();
        for (CompletableFuture<?> future : List.of(ready, leader, alone.awaitReady())) {
            assertThatThrownBy(() -> get(future)).hasCauseInstanceOf(NotDone.class);
        }
    }

    @Test
    void witnessIsReadyWhenItKnowsALeader() throws Exception {
        for (String node : List.of("n1", "n2")) {
            machines.put(node, new Held());
            cluster.start(node, machines.get(node));
        }
        RaftGroup witness = cluster.startHost("n3").openWitness(ThreeHosts.GROUP.name());
        assertThat(get(witness.awaitReady())).isNotNegative();
        assertThat(witness.status().leader()).isNotNull();
    }
}
