package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.Subscription;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FailoverTest {
    private static final Payload X = Payload.of("x");
    private TestCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new TestCluster(directory);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    /** Starts three hosts, and returns a client whose only seed is the leader, n1. */
    private GroupClient start() throws Exception {
        cluster.start("n1", "n2", "n3");
        for (String node : cluster.hosts.keySet()) {
            cluster.serve(node);
        }
        cluster.awaitAddresses();
        elect("n1");
        cluster.local("n1").awaitReady().get();
        GroupClient group = cluster.remote(seeded(cluster.links.get("n1").address()));
        group.read(Payload.EMPTY).get();
        return group;
    }

    private void elect(String node) {
        until(
                () -> {
                    String leader = cluster.local(node).awaitLeader().join().value();
                    return leader.equals(node)
                            || failure(cluster.local(leader).transferLeadership(NodeId.of(node)))
                                    == null;
                });
    }

    @Test
    void leavesASilentHostAndRepeatsOnlySessionCommands() throws Exception {
        GroupClient group = start();
        RaftSession session = group.openSession().get();
        List<Long> seen = new CopyOnWriteArrayList<>();
        Subscription events =
                group.subscribe("x", 0, batch -> seen.add(batch.events().get(0).data().asLong()));
        cluster.links.get("n1").silent = true;
        var plain = group.propose(X);
        var once = session.propose(X);
        until(() -> cluster.local("n2").read(Payload.EMPTY).join().asLong() == 2);
        elect("n2");

        assertThat(once.get().asLong()).isEqualTo(2);
        assertThat(failure(plain)).isInstanceOf(OutcomeUnknown.class);
        assertThat(group.propose(X).get().asLong()).isEqualTo(3);
        until(() -> seen.size() >= 3);
        assertThat(seen).containsExactly(1L, 2L, 3L);
        events.close();
    }

    @Test
    void pipelinedProposalsKeepTheirOrderAcrossLeaderChanges() throws Exception {
        GroupClient group = start();
        var changes =
                CompletableFuture.runAsync(
                        () -> {
                            elect("n2");
                            elect("n3");
                            cluster.servers.get("n1").close();
                            cluster.local("n3").close();
                            cluster.local("n2").awaitReady().join();
                        });
        List<CompletableFuture<Payload>> calls = new ArrayList<>();
        for (int after = 0; after < 500; after += changes.isDone() ? 1 : 0) {
            calls.add(group.propose(X));
            if (calls.size() > 64) {
                failure(calls.get(calls.size() - 64));
            }
        }
        changes.get();
        List<Long> counts =
                calls.stream()
                        .filter(call -> failure(call) == null)
                        .map(call -> call.join().asLong())
                        .toList();
        long unknown =
                calls.stream().filter(call -> failure(call) instanceof OutcomeUnknown).count();
        assertThat(counts).isSorted().hasSizeGreaterThan(300);
        assertThat(group.read(Payload.EMPTY).get().asLong())
                .isBetween((long) counts.size(), counts.size() + unknown);
    }

    @Test
    void movesParkedRequestsOffAHostThatIsCutOffFromItsPeers() throws Exception {
        GroupClient group = start();
        BlockingQueue<EventBatch> seen = new LinkedBlockingQueue<>();
        Subscription events = group.subscribe("x", 0, seen::add);
        group.read(Payload.EMPTY).get();
        cluster.partitioned.add("n1");
        until(() -> cluster.local("n1").status().leader() == null);
        long index =
                cluster.local("n2")
                        .awaitReady()
                        .thenCompose(ready -> cluster.local("n2").proposeStamped(X))
                        .get()
                        .index();
        assertThat(seen.take().index()).isEqualTo(index);
        events.close();
        cluster.partitioned.clear();
    }

    @Test
    void asksOtherReplicasForCompactedEvents() throws Exception {
        GroupClient group = start();
        long index = group.proposeStamped(X).get().index();
        restoreFromSnapshot("n2");
        elect("n2");
        GroupClient viaRestored = cluster.remote(seeded(cluster.links.get("n2").address()));
        assertThat(failure(cluster.local("n2").nextEvents("x", 0)))
                .isInstanceOf(EventsCompacted.class);
        assertThat(viaRestored.nextEvents("x", 0).get().batches().get(0).index()).isEqualTo(index);
        restoreFromSnapshot("n1");
        restoreFromSnapshot("n3");
        assertThat(failure(viaRestored.nextEvents("x", 0))).isInstanceOf(EventsCompacted.class);
    }

    private void restoreFromSnapshot(String node) throws Exception {
        RaftGroup replica = cluster.local(node);
        replica.awaitReady().get();
        replica.snapshot().get();
        replica.close();
        replica.stopped().get();
        cluster.hosts.get(node).open("g", new TestCluster.Counter()).awaitReady().get();
    }

    @Test
    void survivesTheReplacementOfAllSeeds() throws Exception {
        cluster.start("n1");
        GroupClient group = cluster.remote(seeded(cluster.serve("n1")));
        RaftSession session = group.openSession().get();
        cluster.reserve("n2");
        RaftGroup joined = cluster.host("n2").join("g", new TestCluster.Counter());
        cluster.serve("n2");
        joined.awaitVoter(NodeId.of("n2")).get();
        cluster.awaitAddresses();
        joined.changeMembers(MembershipChange.builder().remove("n1").build()).get();
        cluster.servers.remove("n1").close();
        cluster.hosts.remove("n1").close();
        assertThat(session.propose(X).get().asLong()).isEqualTo(1);
    }
}
