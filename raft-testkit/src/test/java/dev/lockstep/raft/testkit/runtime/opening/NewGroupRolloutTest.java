package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.testkit.cluster.SimulatedWorld;
import dev.lockstep.raft.testkit.machines.Sum;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rolls out a release that adds the group "orders" to a simulated cluster that runs "stock". */
@Tag("simulation")
class NewGroupRolloutTest {
    private static final List<String> OLD = List.of("stock");
    private static final List<String> NEW = List.of("orders", "stock");

    private final Map<Integer, RaftHost> hosts = new TreeMap<>();
    private final Map<Integer, List<NodeId>> peers = new HashMap<>();
    private final Set<Integer> joiners = new HashSet<>();
    private final Set<UUID> histories = new HashSet<>();
    private SimulatedWorld world;
    private boolean shared = true;

    @AfterEach
    void close() {
        world.close(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void groupIsPendingUntilTheLastHostOpensIt(boolean sharedMembership) throws IOException {
        shared = sharedMembership;
        bootstrapThree(1);
        deploy(3, NEW);
        assertThat(hosts.get(3).health().pending()).containsExactly("orders");
        assertThatThrownBy(() -> world.join(orders(3).propose(Payload.of(1))))
                .cause()
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("pending");
        deploy(1, NEW);
        deploy(2, NEW);
        assertServedBy(1, 2, 3);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {1, 2, 3})
    void groupRollsOutOnAClusterGrownFromOneNode(int first) throws IOException {
        create(first);
        peers.put(1, nodes(1));
        deploy(1, OLD);
        add(2, OLD, 1, 2);
        add(3, OLD, 1, 2, 3);
        for (int i = 0; i < 3; i++) {
            deploy((first + i) % 3 + 1, NEW);
        }
        assertServedBy(1, 2, 3);
    }

    @Test
    void firstNodeDoesNotBootstrapAloneWhileItsApplicationStarts() throws IOException {
        create(1);
        peers.put(1, nodes(1));
        deploy(1, OLD);
        add(2, OLD, 1, 2);
        add(3, OLD, 1, 2, 3);
        kill(1);
        start(1, List.of("orders"));
        world.pass(Duration.ofSeconds(10));
        assertThat(orders(1).history()).isEmpty();
        RaftHost host = hosts.get(1);
        world.open(host, "stock", new Sum(), sum -> host.open("stock", sum));
        await("orders to be pending", orders(1)::isPending);
        deploy(2, NEW);
        deploy(3, NEW);
        assertServedBy(1, 2, 3);
    }

    @Test
    void groupIsNotPendingOnceAwaitReadyCompletes() throws IOException {
        bootstrapThree(1);
        deploy(1, NEW);
        await("orders to be pending", orders(1)::isPending);
        var group = orders(1);
        var pendingWhenReady = group.awaitReady().thenApply(index -> group.isPending());
        deploy(2, NEW);
        deploy(3, NEW);
        assertThat(world.join(pendingWhenReady)).isFalse();
    }

    @Test
    void groupStartsOnThePeersIfAllStoredGroupsAreRetired() throws IOException {
        bootstrapThree(1);
        for (int node = 1; node <= 3; node++) {
            kill(node);
            start(node, List.of("orders"));
        }
        world.pass(Duration.ofSeconds(30));
        assertServedBy(1, 2, 3);
    }

    @Test
    void groupRollsOutWhenAllInitialVotersAreReplacedButStillListed() throws IOException {
        bootstrapThree(1);
        for (int node = 4; node <= 6; node++) {
            add(node, OLD, 1, 2, 3, 4, 5, 6);
            remove(node - 3, node);
        }
        for (int node = 6; node >= 4; node--) {
            deploy(node, NEW);
        }
        assertServedBy(4, 5, 6);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {1, 2, 3})
    void groupRollsOutWhenANodeIsReplacedMeanwhile(int lost) throws IOException {
        bootstrapThree(lost);
        deploy(1, NEW);
        deploy(2, NEW);
        int[] rest = IntStream.rangeClosed(1, 4).filter(node -> node != lost).toArray();
        remove(lost, rest[0]);
        add(4, NEW, rest);
        if (lost != 3) {
            assertThat(orders(4).isPending()).isTrue();
            deploy(3, NEW);
        }
        await("orders to have its voters", () -> voters(orders(4)).equals(nodes(rest)));
        assertServedBy(rest);
    }

    @Test
    void rolledBackHostDoesNotCountAsAnInitialVoter() throws IOException {
        bootstrapThree(1);
        deploy(1, NEW);
        deploy(2, NEW);
        world.pass(Duration.ofSeconds(3)); // n1 learns that n2 has opened the group
        deploy(2, OLD);
        deploy(3, NEW);
        world.pass(Duration.ofSeconds(10));
        assertThat(orders(1).members()).isNull();
        deploy(3, NEW);
        assertThat(orders(3).isPending()).isTrue();
        deploy(2, NEW);
        assertServedBy(1, 2, 3);
    }

    @Test
    void storedGroupIsNotBootstrappedAgainOnAReplacedHost() throws IOException {
        bootstrapThree(1);
        rollOut(NEW);
        assertServedBy(1, 2, 3);
        rollOut(OLD);
        kill(3);
        world.wipe(id(3));
        start(3, NEW);
        assertNeitherPendingNorReady(3);

        world.join(stock(1).changeMembers(MembershipChange.builder().replace("n3").build()));
        world.join(stock(1).awaitVoter(id(3)));
        await("n3 to be ready", () -> isReady(hosts.get(3)));
        assertThat(orders(3).isPending()).isFalse();
        deploy(1, NEW);
        deploy(2, NEW);
        assertThat(world.join(orders(1).propose(Payload.of(1))).asLong()).isEqualTo(8);
        assertThat(histories).hasSize(1);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {true, false})
    void releaseIsDeployedAgainAfterARollbackAtAnyPoint(boolean sharedMembership)
            throws IOException {
        shared = sharedMembership;
        for (int upgraded = 1; upgraded <= 3; upgraded++) {
            for (int first = 0; first < 3; first++) {
                bootstrapThree(first);
                for (int node = 1; node <= upgraded; node++) {
                    deploy(node, NEW);
                }
                world.pass(Duration.ofSeconds(1));
                for (int node = upgraded; node >= 1; node--) {
                    deploy(node, OLD);
                }
                redeployFrom(first);
            }
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {0, 1, 2})
    void releaseIsDeployedAgainAfterARollbackInTheMiddleOfBootstrap(int first) throws IOException {
        for (int holder = 1; holder <= 3; holder++) {
            bootstrapThree(holder);
            deploy(1, NEW);
            deploy(2, NEW);
            kill(3);
            start(3, NEW);
            RaftGroup watched = orders(holder);
            await("a record", () -> watched.members() != null);
            List.of(1, 2, 3).forEach(this::kill);
            for (int node = 1; node <= 3; node++) {
                start(node, OLD);
            }
            await("the rollback", () -> hosts.values().stream().allMatch(this::isReady));
            redeployFrom(first);
        }
    }

    private void redeployFrom(int first) throws IOException {
        for (int i = 0; i < 3; i++) {
            deploy((first + i) % 3 + 1, NEW);
        }
        await(
                "orders to serve",
                () -> hosts.values().stream().allMatch(host -> host.health().pending().isEmpty()));
        assertServedBy(1, 2, 3);
    }

    @Test
    @Tag("slow")
    void existingGroupWaitsForOtherHostsOnlyWhileTheyRespond() throws IOException {
        bootstrapThree(1);
        rollOut(NEW);
        assertServedBy(1, 2, 3);
        rollOut(OLD);
        deploy(1, NEW);
        assertThat(world.waitUntil(() -> !isReady(hosts.get(1)), Duration.ofSeconds(15))).isFalse();
        assertThat(hosts.get(1).health().pending()).containsExactly("orders");
        assertThat(orders(1).isPending()).as("a backup would skip it").isFalse();
        kill(2);
        kill(3);
        kill(1);
        start(1, NEW);
        assertNeitherPendingNorReady(1);
    }

    @Test
    void groupThatLostItsQuorumIsNotPending() throws IOException {
        bootstrapThree(1);
        rollOut(NEW);
        assertServedBy(1, 2, 3);
        deploy(1, OLD);
        deploy(2, OLD);
        assertNeitherPendingNorReady(3);
    }

    @Test
    void wipedMajorityDoesNotBootstrapAgain() throws IOException {
        bootstrapThree(1);
        rollOut(NEW);
        assertServedBy(1, 2, 3);
        deploy(3, OLD);
        for (int node = 1; node <= 2; node++) {
            kill(node);
            world.wipe(id(node));
        }
        start(1, NEW);
        start(2, NEW);
        assertNeitherPendingNorReady(1);
        assertThat(orders(1).history()).isEmpty();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {1, 2, 3})
    void groupThatOnlyFormerMembersStoreIsNeitherPendingNorBootstrapped(int seed)
            throws IOException {
        bootstrapThree(seed);
        rollOut(NEW);
        assertServedBy(1, 2, 3);
        rollOut(OLD);
        for (int node = 4; node <= 6; node++) {
            add(node, OLD, 1, 2, 3, 4, 5, 6);
            remove(node - 3, node);
        }
        start(1, OLD);
        for (int node = 4; node <= 6; node++) {
            kill(node);
            start(node, NEW);
            // The group is pending if the voters respond first, until n1 has reconnected.
            world.pass(Duration.ofSeconds(10));
            assertNeitherPendingNorReady(node);
        }
        assertThat(histories).hasSize(1);
    }

    @Test
    void emptyHostIsNotPendingWhileItsPeersHaveNoGroups() throws IOException {
        create(1);
        start(1, List.of());
        start(2, List.of());
        start(3, NEW);
        assertNeitherPendingNorReady(3);
    }

    @Test
    @Tag("slow")
    void crashesRollbacksAndPartitionsLeaveOneHistory() throws IOException {
        for (int seed = 0; seed < Integer.getInteger("rollout.seeds", 4); seed++) {
            bootstrapThree(seed);
            add(4, OLD, 1, 2, 3, 4);
            Random random = new Random(seed);
            for (int step = 0; step < 16; step++) {
                int node = 1 + random.nextInt(4);
                NodeId other = id(1 + (node + random.nextInt(3)) % 4);
                kill(node);
                start(node, random.nextInt(5) == 0 ? OLD : NEW);
                if (random.nextInt(3) == 0) {
                    world.cut(id(node), other);
                }
                observe(Duration.ofMillis(1L << random.nextInt(12)));
                world.heal(id(node), other);
            }
            List<Integer> order = new ArrayList<>(hosts.keySet());
            Collections.shuffle(order, random);
            for (int node : order) {
                kill(node);
                start(node, NEW);
            }
            assertServedBy(1, 2, 3, 4);
        }
    }

    private void create(long seed) {
        if (world != null) {
            world.close(false);
        }
        hosts.clear();
        histories.clear();
        world = new SimulatedWorld(nodes(1, 2, 3, 4, 5, 6), seed);
    }

    private void bootstrapThree(long seed) throws IOException {
        create(seed);
        for (int node = 1; node <= 3; node++) {
            start(node, OLD);
        }
        await("the first start", () -> hosts.values().stream().allMatch(this::isReady));
    }

    private void start(int node, List<String> release) throws IOException {
        List<NodeId> listed = peers.getOrDefault(node, nodes(1, 2, 3));
        RaftHost host =
                world.start(
                        id(node), listed, RaftOptions.defaults(), new RaftListener() {}, shared);
        hosts.put(node, host);
        for (String name : release) {
            world.open(
                    host,
                    name,
                    new Sum(),
                    sum -> joiners.contains(node) ? host.join(name, sum) : host.open(name, sum));
        }
    }

    /** Restarts a host on a release, and waits until it is ready. */
    private void deploy(int node, List<String> release) throws IOException {
        if (hosts.containsKey(node)) {
            world.stop(id(node), hosts.remove(node));
        }
        start(node, release);
        await("n" + node + " to be ready", () -> isReady(hosts.get(node)));
    }

    private void rollOut(List<String> release) throws IOException {
        for (int node : List.copyOf(hosts.keySet())) {
            deploy(node, release);
        }
    }

    private void add(int node, List<String> release, int... listed) throws IOException {
        joiners.add(node);
        peers.put(node, nodes(listed));
        deploy(node, release);
        world.join(stock(node).awaitVoter(id(node)));
    }

    private void remove(int node, int through) {
        kill(node);
        world.pass(Duration.ofSeconds(5));
        world.join(
                stock(through)
                        .changeMembers(MembershipChange.builder().remove("n" + node).build()));
    }

    private void kill(int node) {
        world.kill(id(node), hosts.remove(node));
    }

    private void assertServedBy(int... voters) {
        for (int node : voters) {
            await(
                    "n" + node + " to serve orders",
                    () -> !orders(node).isPending() && isReady(hosts.get(node)));
        }
        assertThat(world.join(orders(voters[0]).propose(Payload.of(7))).asLong()).isEqualTo(7);
        assertThat(voters(orders(voters[0]))).isEqualTo(nodes(voters));
        assertThat(histories).hasSize(1);
    }

    private void assertNeitherPendingNorReady(int node) {
        assertThat(world.waitUntil(orders(node)::isPending, Duration.ofSeconds(15))).isFalse();
        assertThat(hosts.get(node).health().notReady()).anyMatch(why -> why.contains("orders"));
        recordHistories();
    }

    private void await(String what, BooleanSupplier done) {
        boolean reached =
                world.waitUntil(
                        () -> recordHistories() && done.getAsBoolean(), Duration.ofSeconds(30));
        assertThat(reached)
                .as(() -> what + ": " + hosts.values().stream().map(RaftHost::health).toList())
                .isTrue();
    }

    private void observe(Duration time) {
        assertThat(world.waitUntil(() -> !recordHistories(), time)).isFalse();
    }

    /** Returns whether all replicas of "orders" so far had the same history. */
    private boolean recordHistories() {
        for (int node : hosts.keySet()) {
            if (orders(node) != null) {
                orders(node).history().ifPresent(histories::add);
            }
        }
        return histories.size() <= 1;
    }

    private boolean isReady(RaftHost host) {
        return host.health().isReady();
    }

    private RaftGroup orders(int node) {
        return hosts.get(node).group("orders");
    }

    private RaftGroup stock(int node) {
        return hosts.get(node).group("stock");
    }

    private static List<NodeId> voters(RaftGroup group) {
        return group.members() == null
                ? List.of()
                : group.members().membership().voters().stream()
                        .map(ReplicaId::node)
                        .sorted()
                        .toList();
    }

    private static NodeId id(int node) {
        return NodeId.of("n" + node);
    }

    private static List<NodeId> nodes(int... numbers) {
        return IntStream.of(numbers).mapToObj(NewGroupRolloutTest::id).toList();
    }
}
