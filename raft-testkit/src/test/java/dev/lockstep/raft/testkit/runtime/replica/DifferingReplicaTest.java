package dev.lockstep.raft.testkit.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.hash.InParts;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica whose opening comparison has failed votes, but answers nothing. */
class DifferingReplicaTest {
    private static final Release GOOD = new Release(100, 1, true);
    private static final Release FAULTY = new Release(105, 1, true);
    private static final Release WITH_FIELD = new Release(100, 2, true);
    private static final Release FAULTY_WITH_FIELD = new Release(105, 2, true);

    private final SimulatedHosts hosts = new SimulatedHosts();
    private RaftOptions options = RaftOptions.defaults();
    private long total;

    /**
     * @param scheme -1 for no hash, 0 for a {@code stateHash}, and from 2 on with a further part
     */
    private record Release(long step, long scheme, boolean hasParts) {}

    private static final class Till implements StateMachine, StateHasher {
        private final Release release;
        private long total;

        Till(Release release) {
            this.release = release;
        }

        @Override
        public Payload apply(Command command) {
            total += release.step();
            return Payload.of(total);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(total);
        }

        @Override
        public OptionalLong stateHash() {
            return release.scheme() == 0 ? OptionalLong.of(total) : OptionalLong.empty();
        }

        @Override
        public StateHasher stateHasher() {
            return release.hasParts() || release.scheme() > 0 ? this : null;
        }

        @Override
        public long scheme() {
            return release.scheme();
        }

        @Override
        public LongSupplier capture() {
            long copy = total;
            LongSupplier whole = () -> copy + release.scheme();
            return !release.hasParts()
                    ? whole
                    : new InParts() {
                        @Override
                        public long getAsLong() {
                            return whole.getAsLong();
                        }

                        @Override
                        public Map<Long, Long> parts() {
                            return release.scheme() < 2
                                    ? Map.of(1L, copy)
                                    : Map.of(1L, copy, 2L, -copy);
                        }
                    };
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = total;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            total = in.readLong();
        }
    }

    /** Starts n1, which is the preferred leader, and n2, beside a witness or a third full host. */
    private void start(Release release, boolean hasWitness) {
        if (hasWitness) {
            hosts.start("n3", null, host -> host.options(options));
        } else {
            open("n3", release);
        }
        open("n1", release);
        open("n2", release);
        hosts.pass(4_000);
        for (int i = 0; i < 10; i++) {
            write("n2");
        }
    }

    private void open(String node, Release release) {
        RaftOptions own = options.with().electionPriority(node.equals("n1") ? 100 : 50).build();
        hosts.start(node, new Till(release), host -> host.options(own));
    }

    private void deploy(String node, Release release) {
        hosts.kill(node);
        hosts.pass(4_000);
        open(node, release);
        hosts.pass(8_000);
    }

    private void startWithDifferingFirstHost() {
        start(GOOD, true);
        deploy("n1", FAULTY);
        assertAnswersNothing("n1");
    }

    private void write(String node) {
        total += GOOD.step();
        assertThat(hosts.await(hosts.on(node).propose(Payload.EMPTY)).asLong()).isEqualTo(total);
    }

    private void assertServes(String node) {
        assertThat(hosts.host(node).health().notReady()).isEmpty();
        write(node);
        assertThat(hosts.await(hosts.on(node).read(Payload.EMPTY)).asLong()).isEqualTo(total);
    }

    private void assertAnswersNothing(String node) {
        assertThat(hosts.host(node).health().isReady()).isFalse();
        assertThat(hosts.on(node).status().fault()).isNull();
        for (ReadLevel level :
                List.of(
                        ReadLevel.LINEARIZABLE,
                        ReadLevel.LEASE,
                        new ReadLevel.Sequential(1),
                        new ReadLevel.BoundedStaleness(Duration.ofHours(1)))) {
            assertRefused(hosts.on(node).read(Payload.EMPTY, level), "differs");
        }
        assertRefused(hosts.on(node).backup(), "differs");
        assertThat(hosts.host(node).findings())
                .anyMatch(finding -> "STATES_DIFFER".equals(finding.code()))
                .noneMatch(finding -> finding.toString().contains("reset"));
    }

    private void assertRefused(CompletableFuture<?> call, String text) {
        assertThatThrownBy(() -> hosts.await(call))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining(text);
    }

    private List<Severity> comparisonFindings(String node) {
        return hosts.host(node).findings().stream()
                .filter(finding -> finding.check().equals("comparison"))
                .map(HostFinding::severity)
                .toList();
    }

    @Test
    void differingReplicaStillVotesAndForwardsWrites() {
        startWithDifferingFirstHost();
        hosts.kill("n3");

        assertServes("n2");
        write("n1");
    }

    @Test
    void differingReplicaReceivesNoTransfer() {
        startWithDifferingFirstHost();
        long term = hosts.on("n2").status().term();

        assertRefused(hosts.on("n2").transferLeadership(NodeId.of("n1")), "differs");
        assertRefused(hosts.on("n2").transferLeadership(null), "differs");
        hosts.pass(120_000);

        assertThat(hosts.on("n2").status().role()).isEqualTo(Role.LEADER);
        assertThat(hosts.on("n2").status().term()).isEqualTo(term);
    }

    @Test
    void preferredHostLeadsAgainOnceItIsCleared() {
        startWithDifferingFirstHost();

        deploy("n1", GOOD);
        hosts.pass(60_000);

        assertThat(hosts.on("n1").status().role()).isEqualTo(Role.LEADER);
        assertServes("n1");
        assertThat(hosts.host("n1").findings()).noneMatch(each -> each.code() != null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void differenceOutlastsTheGoodHostAndRestartsOfBoth(boolean restartsToo) {
        startWithDifferingFirstHost();

        hosts.kill("n2");
        if (restartsToo) {
            open("n1", FAULTY);
        }
        hosts.pass(90_000);
        assertAnswersNothing("n1");
        assertRefused(hosts.on("n1").propose(Payload.EMPTY), "");

        open("n2", GOOD);
        hosts.pass(8_000);
        assertServes("n2");
        assertAnswersNothing("n1");
    }

    @Test
    void rollbackIsRememberedWhenTheOtherHostIsDown() {
        startWithDifferingFirstHost();
        deploy("n1", GOOD);

        hosts.kill("n2");
        deploy("n1", GOOD);

        assertServes("n1");
    }

    @Test
    void operatorAcceptsTheStateWithAnOption() {
        startWithDifferingFirstHost();
        hosts.kill("n2");

        options = options.with().compareStateOnOpen(false).build();
        deploy("n1", GOOD);
        assertServes("n1");
        assertThat(hosts.host("n1").findings())
                .anyMatch(each -> each.message().contains("an option turns the comparison off"));

        options = RaftOptions.defaults();
        deploy("n1", GOOD);
        assertServes("n1");
    }

    @Test
    void releaseWithoutAHashDoesNotEndTheDifference() {
        startWithDifferingFirstHost();

        deploy("n1", new Release(105, -1, false));

        assertAnswersNothing("n1");
    }

    @Test
    void resetEndsTheDifference() {
        startWithDifferingFirstHost();
        hosts.await(hosts.on("n1").snapshot());
        deploy("n1", GOOD);
        assertAnswersNothing("n1");

        hosts.await(hosts.host("n1").reset("g", () -> CompletableFuture.completedFuture(null)));
        hosts.await(hosts.on("n1").awaitReady());

        assertThat(hosts.await(hosts.on("n1").read(Payload.EMPTY)).asLong()).isEqualTo(total);
    }

    @Test
    void differingReplicaSendsItsStateToNoOne() {
        options = options.with().keptLogBytes(0).build();
        startWithDifferingFirstHost();
        hosts.kill("n2");
        hosts.pass(10_000);
        hosts.await(hosts.on("n1").snapshot());
        hosts.pass(120_000);
        open("n2", GOOD);
        hosts.pass(30_000);

        assertThat(hosts.on("n2").status().snapshot()).isZero();
        assertAnswersNothing("n1");
    }

    @Test
    void lastTrustedVoterCannotBeRemoved() {
        startWithDifferingFirstHost();

        MembershipChange change = MembershipChange.builder().remove("n2").remove("n3").build();

        assertRefused(hosts.on("n2").changeMembers(change), "compare-state-on-open=false");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void effectThatShowsAfterTheOpeningHoldsTheHostThatOpenedLater(String faulty) {
        String good = faulty.equals("n1") ? "n2" : "n1";
        start(GOOD, true);
        deploy(good, GOOD);
        hosts.await(hosts.on(faulty).snapshot());
        deploy(faulty, FAULTY);
        hosts.pass(60_000);
        assertThat(hosts.host(faulty).health().isReady()).isTrue();

        hosts.await(hosts.on(good).propose(Payload.EMPTY));
        total += GOOD.step();
        hosts.pass(3_000);

        assertAnswersNothing(faulty);
        assertServes(good);
        deploy(good, GOOD);
        assertServes(good);
        assertThat(hosts.host(good).findings())
                .noneMatch(each -> each.toString().contains("finish"));
    }

    @Test
    void replicaThatOpenedAloneIsComparedWhenTheOtherReturns() {
        start(GOOD, true);
        hosts.kill("n2");
        deploy("n1", GOOD);
        assertServes("n1");
        assertThat(comparisonFindings("n1")).containsExactly(Severity.WARNING);
        hosts.pass(600_000);

        open("n2", GOOD);
        hosts.pass(4_000);

        assertThat(comparisonFindings("n1")).containsExactly(Severity.OK);
        assertServes("n2");
    }

    @Test
    void replicaThatHasServedOutranksOneThatOpens() {
        start(GOOD, true);
        hosts.kill("n1");
        deploy("n2", GOOD);

        deploy("n1", FAULTY);

        assertAnswersNothing("n1");
        assertServes("n2");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7, 30, 120, 500})
    void exactlyOneOfTwoThatOpenTogetherServes(int delayMillis) {
        start(GOOD, true);
        hosts.kill("n1");
        open("n2", GOOD);
        hosts.pass(delayMillis);
        open("n1", FAULTY);
        hosts.pass(30_000);

        assertThat(List.of("n1", "n2"))
                .filteredOn(node -> hosts.host(node).health().isReady())
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releaseWithAFurtherPartIsComparedInTheOthers(boolean hasWitness) {
        start(GOOD, hasWitness);

        deploy("n1", WITH_FIELD);
        assertServes("n1");
        assertThat(comparisonFindings("n1")).containsExactly(Severity.OK);

        deploy("n1", FAULTY_WITH_FIELD);
        assertThat(hosts.host("n1").health().isReady()).isFalse();
        assertThat(hosts.halted()).isEqualTo(hasWitness ? List.of() : List.of("n1"));
        assertServes("n2");
    }

    @Test
    void effectThatShowsAfterTheOpeningIsFoundInAnotherScheme() {
        start(GOOD, false);
        hosts.pass(1_000);
        hosts.await(hosts.on("n3").snapshot());
        deploy("n3", FAULTY_WITH_FIELD);
        assertThat(hosts.halted()).isEmpty();
        hosts.pass(30_000);

        write("n1");
        hosts.pass(3_000);

        assertThat(hosts.halted()).containsExactly("n3");
    }

    @Test
    void findingLastsWhileNoReplicaIsComparable() {
        start(new Release(100, 1, false), false);

        deploy("n1", new Release(100, 2, false));
        assertServes("n1");
        assertThat(comparisonFindings("n1")).containsExactly(Severity.WARNING);

        deploy("n2", new Release(100, 2, false));
        assertThat(comparisonFindings("n1")).containsExactly(Severity.OK);
    }

    @Test
    void hasherOfSchemeZeroIsComparedWithAStateHash() {
        start(new Release(100, 0, false), false);

        deploy("n3", new Release(105, 0, true));

        assertThat(hosts.halted()).containsExactly("n3");
    }

    @Test
    void replicaThatHaltsAfterLearningOfItsDifferenceRefusesReadsAsHalted() {
        AtomicBoolean losesVerdicts = new AtomicBoolean(true);
        hosts.rewriteMessages(
                message -> losesVerdicts.get() && message instanceof StateVerdict ? null : message);
        start(GOOD, false);
        deploy("n3", FAULTY);
        assertThat(refusalOfRead("n3", ReadLevel.LINEARIZABLE)).isEqualTo(NotDone.Reason.BEHIND);

        losesVerdicts.set(false);
        deploy("n2", GOOD);

        assertThat(hosts.halted()).containsExactly("n3");
        assertThat(refusalOfRead("n3", ReadLevel.LINEARIZABLE)).isEqualTo(NotDone.Reason.HALTED);
        assertThat(refusalOfRead("n3", ReadLevel.LOCAL)).isEqualTo(NotDone.Reason.HALTED);
    }

    @Test
    void differingReplicaWhoseDiskFailsRefusesReadsAsHalted() {
        startWithDifferingFirstHost();

        hosts.disk("n1").faults().failNextSync();
        write("n2");
        hosts.pass(1_000);

        assertThat(hosts.halted()).containsExactly("n1");
        assertThat(refusalOfRead("n1", ReadLevel.LINEARIZABLE)).isEqualTo(NotDone.Reason.HALTED);
        assertThat(refusalOfRead("n1", new ReadLevel.Sequential(1)))
                .isEqualTo(NotDone.Reason.HALTED);
    }

    private NotDone.Reason refusalOfRead(String node, ReadLevel level) {
        Throwable failure =
                hosts.await(
                        hosts.on(node).read(Payload.EMPTY, level).handle((result, cause) -> cause));
        assertThat(failure).isInstanceOf(NotDone.class);
        return ((NotDone) failure).reason();
    }
}
