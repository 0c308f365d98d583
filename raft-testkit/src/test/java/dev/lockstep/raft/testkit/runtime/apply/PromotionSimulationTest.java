package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A new replica votes only after its comparison, and never waits for one that cannot come. */
@Tag("simulation")
class PromotionSimulationTest {
    private static final Payload ONE = Payload.of(1);
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().keptLogBytes(0).build();

    /** The time that a promotion may take apart from hashing. */
    private static final int PROMPT_MILLIS = 800;

    private RaftCluster cluster;
    private ReplicatedGroup<Counter> group;
    private Consumer<Duration> sleeper;
    private final List<Counter> machines = new ArrayList<>();

    private int plainHashes;

    // The release of the next replica.
    private Hash hash = Hash.HASHER;
    private long hashMillis;
    private long restoreMillis;
    private long applyMillis;
    private boolean misreadsSnapshots;
    private boolean failsToRestore;

    enum Hash {
        NONE,
        PLAIN,
        HASHER,
        OTHER_VERSION,
        THROWS,
        PLAIN_THROWS
    }

    private final class Counter implements StateMachine, StateHasher {
        private final Hash kind = hash;
        private final boolean losesCount = misreadsSnapshots;
        private final long commandMillis = applyMillis;
        long costMillis = hashMillis;
        long count;

        @Override
        public Payload apply(Command command) {
            spend(commandMillis);
            count++;
            return Payload.EMPTY;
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
            spend(restoreMillis);
            if (failsToRestore) {
                throw new IllegalStateException("a field is missing");
            }
            long stored = in.readLong();
            count = losesCount ? 0 : stored;
        }

        @Override
        public OptionalLong stateHash() {
            plainHashes++;
            if (kind == Hash.PLAIN_THROWS) {
                throw new IllegalStateException("no hash");
            }
            return kind == Hash.PLAIN ? OptionalLong.of(count) : OptionalLong.empty();
        }

        @Override
        public OptionalLong stateHashVersion() {
            return OptionalLong.of(kind == Hash.OTHER_VERSION ? 1 : 0);
        }

        @Override
        public StateHasher stateHasher() {
            return kind == Hash.NONE || kind == Hash.PLAIN || kind == Hash.PLAIN_THROWS
                    ? null
                    : this;
        }

        @Override
        public long scheme() {
            return 1;
        }

        @Override
        public LongSupplier capture() {
            long copy = count;
            return () -> {
                if (kind == Hash.THROWS) {
                    throw new IllegalStateException("no hash");
                }
                spend(costMillis);
                return copy;
            };
        }
    }

    private void spend(long millis) {
        if (millis > 0) {
            sleeper.accept(Duration.ofMillis(millis));
        }
    }

    @AfterEach
    void close() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private void start(int voters, long seed) {
        cluster = RaftCluster.simulated(voters, seed).options(OPTIONS);
        sleeper = cluster.sleeper();
        group =
                cluster.open(
                        "g",
                        () -> {
                            machines.add(new Counter());
                            return machines.get(machines.size() - 1);
                        });
        group.onLeader().propose(ONE).join();
        pass(2_000 + 2 * hashMillis);
        cluster.nodes().forEach(node -> group.on(node).snapshot().join());
        lead("n1");
    }

    private void lead(String node) {
        if (!group.leader().equals(node)) {
            group.onLeader().transferLeadership(NodeId.of(node)).join();
        }
    }

    private void pass(long millis) {
        cluster.pass(Duration.ofMillis(millis));
    }

    private void change(MembershipChange.Builder change) {
        group.on("n1").changeMembers(change.build()).join();
    }

    private String addVoter() {
        String node = cluster.add();
        change(MembershipChange.builder().addVoter(node));
        return node;
    }

    /** Returns whether the node gets a vote within the time, under writes. */
    private boolean votesWithin(String node, long millis) {
        long step = millis > 60_000 ? 1_000 : 100;
        for (long passed = 0; passed < millis; passed += step) {
            var unused = group.on("n1").propose(ONE);
            pass(step);
            Membership members = group.on("n1").members().membership();
            if (members.isVoter(members.on(NodeId.of(node)))) {
                return true;
            }
        }
        return false;
    }

    private PromotionWait waitOf(String node) {
        return group.onLeader().promotionWaits().get(NodeId.of(node));
    }

    @ParameterizedTest
    @CsvSource({
        "3, HASHER, 2000, 0",
        "3, HASHER, 90000, 0",
        "3, HASHER, 0, 90000",
        "3, PLAIN, 0, 2000",
        "1, HASHER, 2000, 0"
    })
    void replicaThatMisreadsItsSnapshotNeverVotes(int voters, Hash kind, long cost, long restore) {
        hash = kind;
        start(voters, 1);
        misreadsSnapshots = true;
        hashMillis = cost;
        restoreMillis = restore;
        String node = addVoter();

        assertThat(votesWithin(node, cost + restore + 3_000)).isFalse();
        assertThat(waitOf(node)).isEqualTo(PromotionWait.DIFFERS);
        assertThatThrownBy(() -> change(MembershipChange.builder().promote(node)))
                .hasMessageContaining("differs");
    }

    @ParameterizedTest
    @CsvSource({
        "3, HASHER, HASHER, 0",
        "3, HASHER, HASHER, 8000",
        "1, HASHER, HASHER, 2000",
        "3, PLAIN, PLAIN, 0",
        "3, NONE, NONE, 0",
        "3, HASHER, NONE, 0",
        "3, NONE, HASHER, 0",
        "3, HASHER, OTHER_VERSION, 0",
        "3, THROWS, HASHER, 0"
    })
    void correctReplicaWaitsForAtMostOneHash(int voters, Hash old, Hash next, long cost) {
        hash = old;
        start(voters, 1);
        group.onLeader().propose(ONE).join();
        pass(2_000); // the learner replays a comparison
        hash = next;
        hashMillis = cost;

        assertThat(votesWithin(addVoter(), cost + PROMPT_MILLIS)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"NONE, true, false", "NONE, true, true", "HASHER, false, false"})
    void replicaWithoutAComparisonVotesAfterItsRestore(
            Hash kind, boolean comparesOnOpen, boolean isDrained) {
        hash = kind;
        start(3, 1);
        cluster.options(OPTIONS.with().compareStateOnOpen(comparesOnOpen).build());
        hashMillis = 5_000;
        restoreMillis = 5_000;
        String node = cluster.add();
        if (isDrained) {
            cluster.host(node).drain().join();
        }

        change(MembershipChange.builder().addVoter(node));

        assertThat(votesWithin(node, 4_900)).isFalse();
        assertThat(waitOf(node)).isEqualTo(PromotionWait.COMPARING);
        assertThat(votesWithin(node, PROMPT_MILLIS)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 5_000, 700_000})
    void replicaWithoutAHashThatFailsAtTheEndOfItsRestoreNeverVotes(long millis) {
        hash = Hash.NONE;
        start(3, 1);
        restoreMillis = millis;
        failsToRestore = true;

        String node = addVoter();

        assertThat(votesWithin(node, millis + 3_000)).isFalse();
        assertThat(group.on(node).status().fault()).isNotNull();
    }

    @Test
    void replicaWithoutAHashVotesAlthoughItsApplyThreadNeverCatchesUp() {
        hash = Hash.NONE;
        start(3, 1);
        restoreMillis = 1_000;
        applyMillis = 150;

        assertThat(votesWithin(addVoter(), 10_000)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "PLAIN_THROWS, PLAIN_THROWS",
        "PLAIN_THROWS, PLAIN",
        "PLAIN_THROWS, HASHER",
        "PLAIN, PLAIN_THROWS",
        "HASHER, PLAIN_THROWS"
    })
    void stateHashThatThrowsHaltsNoReplicaWhenAVoterIsAdded(Hash old, Hash next) {
        hash = old;
        start(3, 1);
        hash = next;

        assertThat(votesWithin(addVoter(), 3_000)).isEqualTo(old == Hash.PLAIN_THROWS);

        cluster.nodes().forEach(cluster::kill);
        cluster.nodes().forEach(cluster::start);
        pass(10_000);
        assertThat(cluster.nodes()).allMatch(node -> group.on(node).status().fault() == null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0s", "3s"})
    void readReplicaIsComparedAgainOnlyForACallerThatPollsItsWait(String sleepAfter) {
        hash = Hash.PLAIN;
        start(3, 1);
        cluster.options(OPTIONS.with().electionPriority(0).build());
        String node = cluster.add();
        change(MembershipChange.builder().addLearner(node));
        cluster.nodes()
                .forEach(
                        each ->
                                cluster.host(each)
                                        .changeOptions(
                                                Map.of("sleep-after", sleepAfter), List.of()));
        pass(3_000);
        plainHashes = 0;
        cluster.kill("n1");
        pass(30_000);
        assertThat(plainHashes).as("one comparison by time, on three replicas").isEqualTo(3);

        for (int poll = 0; poll < 8 && waitOf(node) != null; poll++) {
            pass(500);
        }

        assertThat(waitOf(node)).isNull();
        pass(60_000);
        assertThat(plainHashes).as("one for each running replica").isEqualTo(3);
    }

    @Test
    void voterThatIsDownDelaysNothing() {
        start(3, 1);
        cluster.kill("n3");

        assertThat(votesWithin(addVoter(), PROMPT_MILLIS)).isTrue();
    }

    @Test
    void voterWhoseHashHangsDelaysNothing() {
        start(2, 1);
        machines.get(1).costMillis = 1_000_000;

        assertThat(votesWithin(addVoter(), PROMPT_MILLIS)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hashThatNeverEndsDelaysThePromotionForABoundedTime(boolean onLearner) {
        start(1, 1);
        hashMillis = onLearner ? 10_000_000 : 0;
        machines.get(0).costMillis = onLearner ? 0 : 10_000_000;
        String node = addVoter();

        pass(599_000);
        assertThat(waitOf(node)).isEqualTo(PromotionWait.COMPARING);
        assertThat(votesWithin(node, 3_000)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, 10000000", "100000, 100000"})
    void slowVotersDoNotLetAFaultyReplicaPass(long first, long second) {
        start(2, 1);
        machines.get(0).costMillis = first;
        machines.get(1).costMillis = second;
        misreadsSnapshots = true;
        String node = addVoter();

        assertThat(votesWithin(node, 105_000)).isFalse();
        assertThat(waitOf(node)).isEqualTo(PromotionWait.DIFFERS);
    }

    @ParameterizedTest
    @CsvSource({"HASHER, 100, 800", "PLAIN, 100, 800", "PLAIN, 0, 3000"})
    void standbyIsPromotedByTheNextLeader(Hash kind, int priority, int millis) {
        hash = kind;
        start(3, 1);
        cluster.options(OPTIONS.with().electionPriority(priority).build());
        String node = cluster.add();
        change(MembershipChange.builder().addLearner(node));
        pass(3_000);
        machines.forEach(each -> each.costMillis = 30_000);
        lead("n2");

        var unused = group.on("n1").changeMembers(MembershipChange.builder().promote(node).build());
        assertThat(votesWithin(node, millis)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void standbyIsComparedAgainWhenItReopens(boolean restarts) {
        start(3, 1);
        String node = cluster.add();
        change(MembershipChange.builder().addLearner(node));
        pass(3_000);
        misreadsSnapshots = true;
        hashMillis = 2_000;
        if (restarts) {
            cluster.stop(node);
            cluster.start(node);
        } else {
            RaftGroup replica = group.on(node);
            replica.close();
            replica.stopped().join();
            cluster.host(node).open("g", new Counter());
        }
        pass(500);

        assertThatThrownBy(() -> change(MembershipChange.builder().promote(node)))
                .hasMessageContaining("differs");
    }

    @Test
    void longRestoreDoesNotUseUpTheWait() {
        start(1, 1);
        misreadsSnapshots = true;
        restoreMillis = 700_000;
        String node = addVoter();
        assertThat(votesWithin(node, 1_000)).isFalse();
        pass(690_000);

        assertThat(votesWithin(node, 15_000)).isFalse();
        assertThat(waitOf(node)).isEqualTo(PromotionWait.DIFFERS);
    }

    private CompletableFuture<Configuration> promoteDuringALongHash(String caller) {
        start(3, 1);
        hashMillis = 35_000;
        String node = cluster.add();
        change(MembershipChange.builder().addLearner(node));
        var promotion =
                group.on(caller).changeMembers(MembershipChange.builder().promote(node).build());
        pass(6_000);
        assertThat(promotion).isNotDone();
        return promotion;
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n4"})
    void promotionFailsInsteadOfSkippingItsComparison(String caller) {
        var promotion = promoteDuringALongHash(caller);

        assertThatThrownBy(promotion::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("awaitVoter");
        assertThat(votesWithin("n4", 60_000)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n4"})
    void promotionOfAFaultyLearnerFailsIfItsHashEndsInTime(String caller) {
        start(3, 1);
        misreadsSnapshots = true;
        hashMillis = 7_000;
        String node = cluster.add();
        change(MembershipChange.builder().addLearner(node));

        var promotion =
                group.on(caller).changeMembers(MembershipChange.builder().promote(node).build());

        assertThat(votesWithin(node, 11_000)).isFalse();
        assertThat(promotion).isCompletedExceptionally();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n4", "n1 n3"})
    void waitingPromotionFailsWithoutItsLearnerOrAQuorum(String lost) {
        var promotion = promoteDuringALongHash("n2");
        List.of(lost.split(" ")).forEach(cluster::kill);

        pass(20_000);
        assertThat(promotion).isCompletedExceptionally();
    }

    @Test
    void cancelledPromotionEndsAtItsTimeout() {
        SimulatedHosts hosts = new SimulatedHosts();
        sleeper = hosts.sleeper();
        Consumer<RaftHost.Builder> settings =
                builder ->
                        builder.peers("n1=n1:1", "n2=n2:1", "n3=n3:1", "n4=n4:1").options(OPTIONS);
        RaftGroup first = hosts.start("n1", new Counter(), settings);
        hosts.start("n2", new Counter(), settings);
        hosts.start("n3", null, settings);
        hosts.start("n4", new Counter(), settings); // a first start needs every peer
        hosts.await(first.propose(ONE));
        hosts.lead("n1");
        hashMillis = 15_000;
        hosts.start("n4", new Counter(), settings);
        hosts.await(first.changeMembers(MembershipChange.builder().addLearner("n4").build()));
        var promotion = first.changeMembers(MembershipChange.builder().promote("n4").build());
        hosts.pass(2_000);

        promotion.cancel(false);
        hosts.pass(30_000);

        assertThat(first.promotionWaits()).isEmpty();
        assertThat(first.members().membership().learners()).hasSize(1);
    }

    private RaftGroup startHost(SimulatedHosts hosts, String node) {
        return hosts.start(
                node,
                new Counter(),
                builder ->
                        builder.peers("n1=n1:1", "n2=n2:1", "n3=n3:1", "n4=n4:1").options(OPTIONS));
    }

    /**
     * Starts three voters with a snapshot, of which n1 leads and n2's transport drops optional
     * content.
     */
    private SimulatedHosts startMixedVersions() {
        SimulatedHosts hosts = new SimulatedHosts();
        sleeper = hosts.sleeper();
        RaftGroup leader = startHost(hosts, "n1");
        startHost(hosts, "n3");
        hosts.dropAttributes();
        startHost(hosts, "n2");
        startHost(hosts, "n4");
        hosts.await(leader.propose(ONE));
        hosts.lead("n1");
        hosts.pass(2_000);
        hosts.await(leader.snapshot());
        return hosts;
    }

    private void addLearner(SimulatedHosts hosts) {
        startHost(hosts, "n4");
        hosts.await(
                hosts.on("n1").changeMembers(MembershipChange.builder().addLearner("n4").build()));
    }

    private static CompletableFuture<Configuration> promote(SimulatedHosts hosts, String caller) {
        return hosts.on(caller).changeMembers(MembershipChange.builder().promote("n4").build());
    }

    @Test
    void requesterOfRelease010CannotSkipTheComparison() {
        SimulatedHosts hosts = startMixedVersions();
        hashMillis = 35_000;
        addLearner(hosts);
        hosts.pass(2_000);
        assertThat(hosts.on("n1").promotionWaits()).containsValue(PromotionWait.COMPARING);

        var promotion = promote(hosts, "n2");
        hosts.pass(11_000);

        assertThat(promotion).isCompletedExceptionally();
        assertThat(hosts.on("n1").promotionWaits()).containsValue(PromotionWait.COMPARING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void promotionSkipsNoComparisonAfterADifferenceAndARestart(String caller) throws IOException {
        SimulatedHosts hosts = startMixedVersions();
        misreadsSnapshots = true;
        hashMillis = 2_000;
        addLearner(hosts);
        var first = promote(hosts, "n3");
        hosts.pass(11_000);
        assertThat(first).isCompletedExceptionally();

        hosts.clearFault("n4");
        hashMillis = 35_000;
        startHost(hosts, "n4");
        hosts.pass(3_000);
        var second = promote(hosts, caller);
        hosts.pass(11_000);
        assertThat(second).isCompletedExceptionally();
        assertThat(hosts.on("n1").promotionWaits()).containsValue(PromotionWait.COMPARING);
    }

    static IntStream seeds() {
        return IntStream.rangeClosed(1, Boolean.getBoolean("lockstep.long") ? 300 : 24);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void faultsDuringTheComparisonNeitherSkipNorBlockIt(int seed) {
        Random random = new Random(seed);
        hashMillis = random.nextInt(2_000);
        start(3, seed);
        misreadsSnapshots = seed % 2 == 0;
        hashMillis += random.nextInt(4_000);
        String node = addVoter();
        for (int fault = 0; fault < 3; fault++) {
            pass(random.nextInt(1_500));
            switch (random.nextInt(4)) {
                case 0 -> cluster.isolate(node);
                case 1 -> cluster.isolate(group.leader());
                case 2 -> {
                    cluster.kill(node);
                    cluster.start(node);
                }
                default -> {
                    var unused = group.onLeader().transferLeadership(null);
                }
            }
            pass(random.nextInt(6_000));
            cluster.heal();
        }

        assertThat(votesWithin(node, 30_000)).isEqualTo(!misreadsSnapshots);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 40_000})
    void autopilotSkipsAStandbyThatDiffers(int cost) {
        SimulatedHosts hosts = new SimulatedHosts();
        sleeper = hosts.sleeper();
        AutopilotOptions autopilot =
                AutopilotOptions.defaults()
                        .withDeadAfter(Duration.ofSeconds(15))
                        .withStableAfter(Duration.ofSeconds(3));
        Consumer<RaftHost.Builder> settings =
                builder ->
                        builder.peers("n1=n1:1", "n2=n2:1", "n3=n3:1", "n4=n4:1", "n5=n5:1")
                                .options(OPTIONS)
                                .autopilot(autopilot);
        RaftGroup first = hosts.start("n1", new Counter(), settings);
        hosts.start("n2", new Counter(), settings);
        hosts.start("n3", null, settings);
        // A first start needs every peer.
        List.of("n4", "n5").forEach(node -> hosts.start(node, new Counter(), settings));
        hosts.await(first.propose(ONE));
        hosts.lead("n1");
        hosts.pass(1_000);
        hosts.await(first.snapshot());
        hosts.kill("n2"); // without a majority of hashes, the faulty standby does not halt
        for (String node : List.of("n4", "n5")) {
            misreadsSnapshots = node.equals("n4");
            hashMillis = cost;
            hosts.start(node, new Counter(), settings);
            hosts.await(first.changeMembers(MembershipChange.builder().addLearner(node).build()));
            hosts.pass(3_000);
        }
        hosts.pass(15_000 + cost);

        assertThat(first.members().membership().voters())
                .map(voter -> voter.node().value())
                .containsExactlyInAnyOrder("n1", "n3", "n5");
        assertThat(first.promotionWaits()).containsEntry(NodeId.of("n4"), PromotionWait.DIFFERS);
    }
}
