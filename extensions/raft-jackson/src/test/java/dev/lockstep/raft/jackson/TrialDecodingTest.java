package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deploys of a release whose parser accepts more, although its commands have the same shape. */
class TrialDecodingTest {
    private static final String OLD = "g|kg";
    private static final String NEW = "g|kg|lb";

    private RaftCluster cluster = RaftCluster.simulated(3, 1);
    private int parses;

    record Weight(String text) {}

    record Ship(Weight weight) {}

    record Count(long commands) {}

    private class Parcels extends JsonStateMachine<Count, Ship, String, Long> {
        Parcels(String units) {
            super(codecs(units), Count.class, new Count(0));
        }

        @Override
        protected Long apply(Ship ship, Command entry, EventSink events) {
            setState(new Count(state().commands() + 1));
            return state().commands();
        }

        @Override
        protected Long read(String query) {
            return state().commands();
        }
    }

    private Codecs<Ship, String, Long> codecs(String units) {
        return JsonCodecs.of(
                Ship.class,
                String.class,
                Long.class,
                ValueType.of(Weight.class, Weight::text, text -> parse(text, units)));
    }

    private Weight parse(String text, String units) {
        parses++;
        if (!text.matches("[0-9]+ (" + units + ")")) {
            throw new IllegalArgumentException("not a\nweight");
        }
        return new Weight(text);
    }

    private static Payload ship(String weight) {
        return Payload.of("{\"Ship\":{\"weight\":\"" + weight + "\"}}");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private List<NodeId> voters() {
        return cluster.nodes().stream().map(NodeId::of).toList();
    }

    private void open(String... releases) {
        for (int i = 0; i < releases.length; i++) {
            openOn("n" + (i + 1), releases[i]);
        }
        settle();
    }

    private void openOn(String node, String release) {
        cluster.host(node).open("g", voters(), new Parcels(release));
    }

    private void deploy(String node, String release) {
        cluster.kill(node);
        cluster.start(node);
        openOn(node, release);
    }

    private void settle() {
        cluster.pass(Duration.ofSeconds(5));
    }

    private RaftGroup on(String node) {
        return cluster.host(node).group("g");
    }

    private void lead(String node) {
        String leader = on(node).awaitLeader().join().value();
        if (!leader.equals(node)) {
            on(leader).transferLeadership(NodeId.of(node)).join();
        }
        settle();
    }

    private static void assertHeldBack(CompletableFuture<?> call) {
        assertThatThrownBy(call::join)
                .cause()
                .isInstanceOf(HeldBack.class)
                .hasMessageContaining("not a weight");
    }

    private void assertNoHalt() {
        settle();
        cluster.nodes().forEach(node -> assertThat(on(node).status().fault()).as(node).isNull());
    }

    /** Mixes old and new values in several batches, and checks that the old ones run in order. */
    private void assertOnlyNewValueIsHeldBack(String proposer) {
        RaftSession session = on(proposer).openSession().join();
        long count = Long.parseLong(session.propose(ship("1 g")).join().asString());
        List<CompletableFuture<Payload>> calls = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            Payload command =
                    ship("1".repeat(i % 5 == 0 ? 400_000 : 1) + (i % 3 == 0 ? " lb" : " kg"));
            calls.add(i < 15 ? on(proposer).propose(command) : session.propose(command));
        }
        for (int i = 0; i < calls.size(); i++) {
            if (i % 3 == 0) {
                assertHeldBack(calls.get(i));
            } else {
                assertThat(calls.get(i).join().asString()).isEqualTo(Long.toString(++count));
            }
        }
        assertHeldBack(on(proposer).proposeUrgent(ship("1 lb")));
        on(proposer).proposeUrgent(ship("1 kg")).join();
        assertNoHalt();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void newValueWaitsForTheLastMember(String leader) {
        open(NEW, NEW, OLD);
        lead(leader);
        assertOnlyNewValueIsHeldBack("n1");
        deploy("n3", NEW);
        settle();
        parses = 0;
        on("n1").propose(ship("1 lb")).join();
        assertNoHalt();
        assertThat(parses).as("one validation and three replicas").isEqualTo(4);
    }

    @Test
    void leaderAsksForAWitness() {
        cluster.host("n3").openWitness("g", voters());
        open(NEW, OLD);
        lead("n1");
        assertOnlyNewValueIsHeldBack("n3");
    }

    /** An isolated member may disconnect at any time, and would otherwise be skipped then. */
    private void needOldMembersForTheQuorum() {
        cluster.close();
        cluster = RaftCluster.simulated(4, 1);
    }

    @Test
    void everyReleaseIsAsked() {
        needOldMembersForTheQuorum();
        open(NEW, NEW + "|oz", OLD, OLD);
        lead("n1");
        cluster.isolate("n3", "n4");
        var call = on("n1").propose(ship("1 lb"));
        cluster.pass(Duration.ofMillis(300));
        cluster.heal();
        assertHeldBack(call);
    }

    @Test
    void memberThatWasUpgradedMeanwhileDoesNotAnswerForItsOldRelease() {
        needOldMembersForTheQuorum();
        open(NEW, OLD, OLD, OLD);
        lead("n1");
        cluster.isolate("n3", "n4");
        cluster.kill("n2");
        var call = on("n1").propose(ship("1 lb"));
        cluster.pass(Duration.ofMillis(200));
        cluster.start("n2");
        openOn("n2", NEW);
        cluster.pass(Duration.ofMillis(400));
        cluster.heal();
        assertHeldBack(call);
    }

    @Test
    void hostAsksBeforeItsPeersKnowItsRelease() {
        open(OLD, OLD, OLD);
        lead("n2");
        deploy("n1", NEW);
        assertHeldBack(on("n1").propose(ship("1 lb")));
        assertNoHalt();
    }

    @Test
    void releaseThatTheQuorumNeedsIsNeverSkipped() {
        open(NEW, OLD, OLD);
        lead("n1");
        cluster.kill("n2");
        cluster.kill("n3");
        cluster.pass(Duration.ofMillis(50));
        var call = on("n1").propose(ship("1 lb"));
        cluster.pass(Duration.ofSeconds(2));
        cluster.start("n2");
        openOn("n2", OLD);
        assertHeldBack(call);
    }

    @Test
    void writesContinueWhileTheLastHostRestarts() {
        open(NEW, NEW, OLD);
        lead("n1");
        cluster.kill("n3");
        cluster.pass(Duration.ofMillis(50));
        var whileDown = on("n2").propose(ship("1 kg"));
        cluster.pass(Duration.ofMillis(100));
        assertThat(whileDown).isCompleted();
        cluster.start("n3");
        settle();
        on("n2").propose(ship("1 kg")).join(); // finds that the group is not open there
        var whileClosed = on("n2").propose(ship("1 kg"));
        cluster.pass(Duration.ofMillis(100));
        assertThat(whileClosed).isCompleted();
        openOn("n3", OLD);
        settle();
        assertHeldBack(on("n2").propose(ship("1 lb")));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void oneUpgradedHostHaltsNoOtherUnderFaults(long seed) {
        cluster.close();
        cluster = RaftCluster.simulated(3, seed);
        open(NEW, OLD, OLD);
        SplittableRandom random = new SplittableRandom(seed);
        List<CompletableFuture<Payload>> calls = new ArrayList<>();
        for (int step = 0; step < 40; step++) {
            String node = "n" + random.nextInt(1, 4);
            calls.add(on("n1").propose(ship(random.nextBoolean() ? "1 lb" : "1 kg")));
            switch (random.nextInt(4)) {
                case 0 -> cluster.isolate(node);
                case 1 -> deploy(node, node.equals("n1") ? NEW : OLD);
                default -> cluster.heal();
            }
            cluster.pass(Duration.ofMillis(random.nextInt(2000)));
        }
        cluster.heal();
        settle();
        settle();
        assertNoHalt();
        assertThat(calls)
                .allMatch(CompletableFuture::isDone)
                .anyMatch(call -> !call.isCompletedExceptionally());
    }
}
