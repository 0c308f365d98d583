package dev.lockstep.raft.testkit.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.machines.SlotStore;
import dev.lockstep.raft.testkit.machines.Sum;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group that moves between six simulated hosts. It starts on n1, n2 and n3. */
class MovedReplicaTest {
    private static final String GROUP = "g";
    private static final Payload COMMAND = Payload.of(1);
    private static final Duration LONG = Duration.ofSeconds(30);

    private final RaftCluster cluster = RaftCluster.simulated(6, 1);
    private final Map<String, SlotStore> stores = new HashMap<>();
    @TempDir private Path directory;
    private Kind kind = Kind.IN_MEMORY;

    /** The kinds of group. The witness is n3. */
    enum Kind {
        IN_MEMORY,
        DURABLE,
        WITNESS
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void bootstrap(Kind of) {
        kind = of;
        List.of("n1", "n2", "n3").forEach(node -> open(node, "n1", "n2", "n3"));
        cluster.join(on("n1").awaitReady());
        cluster.join(on("n1").propose(COMMAND));
        cluster.join(on("n3").awaitReady());
    }

    private RaftGroup open(String node, String... founders) {
        RaftHost host = cluster.host(node);
        List<NodeId> ids = Arrays.stream(founders).map(NodeId::of).toList();
        if (isWitness(node)) {
            return host.openWitness(GROUP, ids);
        }
        return host.open(
                GROUP,
                ids,
                kind == Kind.DURABLE ? stores.computeIfAbsent(node, this::newStore) : new Sum());
    }

    private SlotStore newStore(String node) {
        try {
            return new SlotStore.WithCheckpoints(Files.createTempDirectory(directory, node), 16);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isWitness(String node) {
        return kind == Kind.WITNESS && node.equals("n3");
    }

    private RaftGroup on(String node) {
        return Objects.requireNonNull(cluster.host(node).group(GROUP));
    }

    private Configuration change(String via, MembershipChange.Builder change) {
        return cluster.join(on(via).changeMembers(change.build()));
    }

    private MembershipChange.Builder adding(String node) {
        MembershipChange.Builder change = MembershipChange.builder();
        return isWitness(node) ? change.addWitness(node) : change.addVoter(node);
    }

    private void add(String node, String via) {
        open(node, via);
        change(via, adding(node));
        cluster.join(on(via).awaitVoter(NodeId.of(node)));
    }

    private Configuration remove(String node, String via) {
        return change(via, MembershipChange.builder().remove(node));
    }

    private void delete(String node) {
        on(node).close();
        cluster.join(cluster.host(node).removeThoughMember(GROUP));
        stores.remove(node);
    }

    private RaftGroup restart(String node) {
        cluster.start(node);
        return open(node, "n1", "n2", "n3");
    }

    private void assertNotRemoved(String node) {
        assertThat(on(node).isRemoved()).isFalse();
        assertThat(on(node).formerMembers()).doesNotContain(NodeId.of(node));
    }

    // ---- awaitVoter ----

    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    void returningHostWaitsForItsNewIncarnation(Kind of) {
        bootstrap(of);
        add("n4", "n1");
        long removal = remove("n3", "n1").index();
        delete("n3");
        CompletableFuture<Configuration> own = open("n3", "n1").awaitVoter(NodeId.of("n3"));
        CompletableFuture<Configuration> other = open("n5", "n1").awaitVoter(NodeId.of("n3"));
        cluster.pass(LONG);
        assertThat(own).isNotDone();
        assertThat(other).isNotDone();
        assertNotRemoved("n3");

        change("n1", adding("n3"));
        cluster.waitUntil(
                "n3 votes",
                () -> {
                    assertNotRemoved("n3");
                    return own.isDone();
                });
        assertThat(own.join().index()).isGreaterThan(removal);
    }

    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    void voterThatLostItsDiskCountsOnlyAfterItsReplacement(Kind of) {
        bootstrap(of);
        delete("n3");
        CompletableFuture<Configuration> early = on("n1").awaitVoter(NodeId.of("n3"));
        cluster.pass(LONG);
        open("n3", "n1", "n2");
        CompletableFuture<Configuration> late = on("n2").awaitVoter(NodeId.of("n3"));
        cluster.pass(LONG);
        assertThat(early).isNotDone();
        assertThat(late).isNotDone();
        assertNotRemoved("n3");

        long replaced = change("n1", MembershipChange.builder().replace("n3")).index();
        assertThat(cluster.join(early).index()).isGreaterThan(replaced);
        assertThat(cluster.join(late).index()).isGreaterThan(replaced);
    }

    @Test
    void voteThatWasRemovedWhileTheHostWasDownDoesNotCount() {
        bootstrap(Kind.IN_MEMORY);
        cluster.stop("n3");
        long removal = remove("n3", "n1").index();
        cluster.pass(LONG);
        cluster.start("n3");
        RaftGroup joined = cluster.host("n3").join(GROUP, new Sum());
        assertThat(cluster.join(joined.awaitVoter(NodeId.of("n3"))).index()).isGreaterThan(removal);
    }

    @Test
    void voterCountsWhileItsHostIsDownOrTheQuorumIsLost() {
        bootstrap(Kind.IN_MEMORY);
        cluster.stop("n3");
        assertThat(cluster.join(on("n1").awaitVoter(NodeId.of("n3"))).index()).isZero();
        cluster.kill("n2");
        cluster.pass(LONG);
        assertThat(cluster.join(on("n1").awaitVoter(NodeId.of("n1"))).index()).isZero();
    }

    @Test
    void removedReplicaStillReportsAVoter() {
        bootstrap(Kind.IN_MEMORY);
        add("n4", "n1");
        remove("n3", "n1");
        cluster.pass(LONG);
        cluster.stop("n3");
        cluster.join(restart("n3").awaitVoter(NodeId.of("n4")));
        cluster.stop("n2");
        assertThat(cluster.join(on("n3").awaitVoter(NodeId.of("n2"))))
                .isEqualTo(on("n1").members());
    }

    // ---- removal ----

    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    void replicaLearnsOfItsRemovalFromHostsThatItNeverKnewAsMembers(Kind of) {
        bootstrap(of);
        cluster.stop("n3");
        add("n4", "n1");
        remove("n3", "n1");
        add("n5", "n4");
        add("n6", "n4");
        for (String node : List.of("n1", "n2")) {
            remove(node, "n4");
            delete(node);
        }
        RaftGroup stale = restart("n3");
        cluster.waitUntil("n3 knows", stale::isRemoved);
        assertThat(stale.members()).isEqualTo(on("n4").members());
        assertThat(stale.formerMembers()).contains(NodeId.of("n3"));

        stale.close();
        cluster.join(cluster.host("n3").remove(GROUP));
        assertThat(cluster.host("n3").unopened()).isEmpty();
    }

    @Test
    void removalIsFoundAgainAfterARestartAndEndsWhenTheReplicaIsAdded() {
        bootstrap(Kind.IN_MEMORY);
        remove("n3", "n1");
        cluster.waitUntil("n3 knows", on("n3")::isRemoved);
        cluster.stop("n3");
        cluster.waitUntil("n3 knows again", restart("n3")::isRemoved);

        change("n1", adding("n3"));
        cluster.join(on("n3").awaitVoter(NodeId.of("n3")));
        assertNotRemoved("n3");
    }

    @Test
    void memberIsNotRemovedByPeersThatAreClosedOrEmpty() {
        bootstrap(Kind.IN_MEMORY);
        on("n1").close();
        delete("n2");
        open("n2", "n1", "n3");
        cluster.pass(LONG);
        assertNotRemoved("n3");
    }

    @Test
    void memberIsNotRemovedByAChangeThatDoesNotCommit() {
        bootstrap(Kind.IN_MEMORY);
        add("n4", "n1");
        add("n5", "n1");
        lead("n1");
        cluster.isolate("n1", "n3");
        CompletableFuture<?> removal =
                on("n1").changeMembers(MembershipChange.builder().remove("n3").build());
        cluster.pass(LONG);
        assertThat(removal).isCompletedExceptionally();
        assertThat(on("n3").members().membership().on(NodeId.of("n3"))).isNull();
        assertNotRemoved("n3");
    }

    @Test
    @Tag("slow")
    void memberIsNotRemovedByAStalePeer() {
        bootstrap(Kind.IN_MEMORY);
        cluster.isolate("n3");
        add("n4", "n1");
        add("n5", "n1");
        cluster.heal();
        cluster.isolate("n3", "n4");
        cluster.pass(LONG);
        assertThat(on("n3").members().membership().on(NodeId.of("n4"))).isNull();
        assertNotRemoved("n4");
    }

    private void lead(String node) {
        String leader = cluster.join(on(node).awaitLeader()).value();
        if (!leader.equals(node)) {
            cluster.join(on(leader).transferLeadership(NodeId.of(node)));
        }
        cluster.pass(Duration.ofSeconds(1));
    }

    // ---- adding ----

    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    void moveStraightBackAddsTheNewIncarnation(Kind of) {
        bootstrap(of);
        add("n4", "n1");
        lead("n1");
        for (String via : List.of("n1", "n2", "n1")) {
            ReplicaId deleted = on("n1").members().membership().on(NodeId.of("n3"));
            remove("n3", "n1");
            cluster.pass(Duration.ofMillis(300)); // it announces itself as a non-member
            delete("n3");
            open("n3", "n1", "n2");
            assertThat(change(via, adding("n3")).membership().replicas()).doesNotContain(deleted);
            cluster.join(on(via).awaitVoter(NodeId.of("n3")));
        }
    }
}
