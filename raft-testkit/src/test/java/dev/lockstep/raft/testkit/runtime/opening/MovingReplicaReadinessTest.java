package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.testkit.cluster.SimulatedWorld;
import dev.lockstep.raft.testkit.machines.Sum;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves the group "g" of n1, n2 and n3, beside the group "stays" of n2, n3 and n4. */
class MovingReplicaReadinessTest {
    private static final List<NodeId> ALL = nodes(1, 2, 3, 4, 5);
    private static final List<NodeId> G = nodes(1, 2, 3);
    private static final List<NodeId> STAYS = nodes(2, 3, 4);

    /** Longer than the time for which a replica is presumed to be new. */
    private static final Duration LONG = Duration.ofSeconds(8);

    private final Map<Integer, RaftHost> hosts = new TreeMap<>();
    private SimulatedWorld world;

    @BeforeEach
    void bootstrap() throws IOException {
        world = new SimulatedWorld(nodes(1, 2, 3, 4, 5, 6), 1);
        for (int node = 1; node <= 5; node++) {
            start(node);
        }
        IntStream.of(1, 2, 3).forEach(node -> open(node, "g", G));
        IntStream.of(2, 3, 4).forEach(node -> open(node, "stays", STAYS));
        await(() -> hosts.keySet().stream().allMatch(this::isReady));
        world.join(g(1).propose(Payload.of(1)));
    }

    @AfterEach
    void close() {
        world.close(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void servingHostStaysReadyWhileItReceivesAReplica(boolean joins) {
        if (joins) {
            join(4, "g");
        } else {
            open(4, "g", G);
            assertReadiness(4, true);
            assertThat(hosts.get(4).health(100, "g"::equals).isReady()).isFalse();
            var unused = g(1).changeMembers(MembershipChange.builder().addVoter("n4").build());
        }
        CompletableFuture<?> voter = g(1).awaitVoter(id(4));
        await(() -> !isReady(4) || (voter.isDone() && g(4).hasBeenReady()));
        assertReadiness(4, true);
    }

    @Test
    void hostThatRestartsBeforeTheReplicaHasArrivedBecomesReady() throws IOException {
        open(4, "g", G);
        await(() -> g(4).history().isPresent());
        restart(4);
        assertThat(isReady(4)).isFalse();
        await(() -> isReady(4));
        assertThat(g(4).hasBeenReady()).isFalse();
    }

    @Test
    void founderStaysReadyWhileItsReplicaLeavesAndReturns() {
        change(g(1), MembershipChange.builder().remove("n3"));
        assertReadiness(3, true);
        g(3).close();
        world.join(hosts.get(3).remove("g"));
        open(3, "g", nodes(1, 2));
        assertReadiness(3, true);
        assertThat(hosts.get(3).findings())
                .noneMatch(each -> each.severity() == HostFinding.Severity.CRITICAL);
    }

    @Test
    void hostIsUnreadyOnceItsLastReplicaIsRemoved() {
        change(g(2), MembershipChange.builder().remove("n1"));
        await(() -> !isReady(1));
        assertReadiness(1, false);
    }

    @Test
    void newHostWaitsForAllOfItsFirstGroups() {
        join(5, "stays");
        open(5, "g", G);
        assertReadiness(5, false);
        assertThat(hosts.get(5).group("stays").hasBeenReady()).isTrue();
    }

    @Test
    void replicaOfAGroupThatNoLeaderConfirmsCounts() {
        world.kill(id(5), hosts.remove(5));
        open(4, "elsewhere", nodes(5));
        await(() -> !isReady(4));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replicaThatWaitsToBeAddedDoesNotCount(boolean restarts) throws IOException {
        ALL.forEach(node -> world.cut(node, id(6))); // hosts that share no group do not connect
        startAlone(6);
        if (restarts) {
            world.kill(id(6), hosts.remove(6));
            hosts.put(6, startListingItself(6));
            open(6, "own", nodes(6));
        }
        openWithoutBootstrap(6, "g");
        if (restarts) {
            await(() -> isReady(6));
        }
        assertReadiness(6, true);
        ALL.forEach(node -> world.heal(node, id(6)));
        var unused = g(1).changeMembers(MembershipChange.builder().addVoter("n6").build());
        await(() -> !isReady(6) || g(6).hasBeenReady());
        assertReadiness(6, true);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lostVoterCountsAlthoughItIsOpenedWithoutBootstrap(boolean hasLeader) throws IOException {
        startAlone(6);
        openWithoutBootstrap(6, "g");
        change(g(1), MembershipChange.builder().addVoter("n6"));
        world.join(g(1).awaitVoter(id(6)));
        g(6).close();
        world.join(hosts.get(6).removeThoughMember("g"));
        if (!hasLeader) {
            world.kill(id(1), hosts.remove(1));
            world.pass(LONG);
        }
        openWithoutBootstrap(6, "g");
        await(() -> !isReady(6));
        assertReadiness(6, false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hostWithItsOwnGroupOfTheSameNameIsNamedAsTheCause(boolean hasWrites) throws IOException {
        world.checkApart(nodes(6));
        startAlone(6);
        ALL.forEach(node -> world.cut(node, id(6)));
        world.pass(LONG);
        open(6, "g", nodes(6));
        await(g(6)::hasBeenReady);
        if (hasWrites) {
            world.join(g(6).propose(Payload.of(1)));
        }
        ALL.forEach(node -> world.heal(node, id(6)));
        world.pass(LONG);
        for (int node = 1; node <= 3; node++) { // on the leader and on its followers
            var added = g(node).changeMembers(MembershipChange.builder().addVoter("n6").build());
            assertThatThrownBy(() -> world.join(added))
                    .hasMessageContaining("n6 has another group of the same name");
        }
        g(6).close();
        world.join(hosts.get(6).removeThoughMember("g"));
        assertThatThrownBy(() -> change(g(1), MembershipChange.builder().addVoter("n6")))
                .hasMessageContaining("no new replica on n6");
    }

    private void startAlone(int node) throws IOException {
        hosts.put(node, startListingItself(node));
        open(node, "own", nodes(node));
        await(() -> isReady(node));
    }

    private RaftHost startListingItself(int node) throws IOException {
        return world.start(id(node), nodes(node), RaftOptions.defaults(), new RaftListener() {});
    }

    private void openWithoutBootstrap(int node, String group) {
        RaftHost host = hosts.get(node);
        world.open(host, group, new Sum(), sum -> host.openWithoutBootstrap(group, sum));
    }

    /** The initial voters omit n4, so its empty replica cannot tell that it replaces a voter. */
    @Test
    void lostReplicaOfAVoterCountsUntilItIsReplaced() throws IOException {
        join(4, "g");
        world.join(g(1).awaitVoter(id(4)));
        world.kill(id(4), hosts.remove(4));
        world.wipe(id(4));
        start(4);
        open(4, "stays", STAYS);
        open(4, "g", G);
        assertReadiness(4, false);
        change(hosts.get(2).group("stays"), MembershipChange.builder().replace("n4"));
        assertReadiness(4, false);
        restart(4);
        assertReadiness(4, false);
        change(g(1), MembershipChange.builder().replace("n4"));
        await(() -> isReady(4));
        assertThat(g(4).hasBeenReady()).isTrue();
    }

    @Test
    void lostReplicaStillCountsAfterARestartDuringItsReplacement() throws IOException {
        for (int i = 0; i < 2000; i++) {
            var unused = g(1).propose(Payload.of(1));
        }
        world.pass(Duration.ofSeconds(1));
        g(3).close();
        world.join(hosts.get(3).removeThoughMember("g"));
        open(3, "g", nodes(1, 2));
        await(() -> !isReady(3));
        world.network().setBandwidth(20_000);
        var unused = g(1).changeMembers(MembershipChange.builder().replace("n3").build());
        await(() -> !g(1).members().membership().joining().isEmpty());
        world.kill(id(3), hosts.remove(3));
        world.pass(Duration.ofSeconds(2));
        start(3);
        open(3, "stays", STAYS);
        open(3, "g", nodes(1, 2));
        await(() -> isReady(3));
        assertThat(g(3).hasBeenReady()).isTrue();
    }

    @Test
    void resetReplicaCountsUntilItHasCaughtUp() {
        join(4, "g");
        world.join(g(1).awaitVoter(id(4)));
        await(g(4)::hasBeenReady);
        world.join(hosts.get(4).reset("g", () -> CompletableFuture.completedFuture(true)));
        await(() -> isReady(4));
        assertThat(g(4).hasBeenReady()).isTrue();
    }

    private void assertReadiness(int node, boolean expected) {
        assertThat(world.waitUntil(() -> isReady(node) != expected, LONG))
                .as(() -> hosts.get(node).health().toString())
                .isFalse();
    }

    private void await(BooleanSupplier done) {
        assertThat(world.waitUntil(done, Duration.ofSeconds(60)))
                .as(() -> hosts.values().stream().map(RaftHost::health).toList().toString())
                .isTrue();
    }

    private void change(RaftGroup group, MembershipChange.Builder change) {
        world.join(group.changeMembers(change.build()));
    }

    private void start(int node) throws IOException {
        hosts.put(node, world.start(id(node), ALL, RaftOptions.defaults(), new RaftListener() {}));
    }

    private void restart(int node) throws IOException {
        world.kill(id(node), hosts.remove(node));
        start(node);
        open(node, "g", G);
        open(node, "stays", STAYS);
    }

    private void open(int node, String group, List<NodeId> founders) {
        world.open(hosts.get(node), group, founders, new Sum());
    }

    private void join(int node, String group) {
        RaftHost host = hosts.get(node);
        world.open(host, group, new Sum(), sum -> host.join(group, sum));
    }

    private boolean isReady(int node) {
        return hosts.get(node).health().isReady();
    }

    private RaftGroup g(int node) {
        return hosts.get(node).group("g");
    }

    private static NodeId id(int node) {
        return NodeId.of("n" + node);
    }

    private static List<NodeId> nodes(int... numbers) {
        return IntStream.of(numbers).mapToObj(MovingReplicaReadinessTest::id).toList();
    }
}
