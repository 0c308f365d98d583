package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rolling deploys of a release that adds a command, and validation that changes its verdict. */
class HoldBackTest {
    private static final List<NodeId> VOTERS =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final Codec<Change> NEW = JsonCodecs.of(Change.class);
    private static final Payload ADD = NEW.encode(new Add(1));
    private static final Payload MOVE = NEW.encode(new Move());

    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final AtomicInteger checks = new AtomicInteger();
    private boolean closedForBusiness;
    private NotDone verdict;
    private Runnable onApply = () -> {};

    sealed interface Change {}

    sealed interface Sibling {}

    sealed interface Latest {}

    record Add(int amount) implements Change, Sibling, Latest {}

    record Swap() implements Sibling, Latest {}

    record Drop() implements Latest {}

    record Move() implements Change, Latest {}

    record Count(long commands) {}

    private class Counter<C> extends JsonStateMachine<Count, C, String, Long> {
        Counter(Class<C> commands) {
            super(JsonCodecs.of(commands, String.class, Long.class), Count.class, new Count(0));
        }

        @Override
        protected void validateProposed(C command) {
            if (verdict != null) {
                throw verdict;
            }
            if (closedForBusiness) {
                throw new IllegalArgumentException("the shop is closed");
            }
        }

        @Override
        protected Long apply(C command, Command entry, EventSink events) {
            onApply.run();
            setState(new Count(state().commands() + 1));
            return state().commands();
        }

        @Override
        protected Long read(String query) {
            return state().commands();
        }
    }

    private StateMachine oldRelease() {
        return new Counter<>(Add.class);
    }

    private StateMachine newRelease() {
        return new Counter<>(Change.class) {
            @Override
            public CommandSchema commandSchema() {
                return counting(NEW.commandSchema());
            }
        };
    }

    private CommandSchema counting(CommandSchema schema) {
        return new CommandSchema() {
            @Override
            public String description() {
                return schema.description();
            }

            @Override
            public Check checkFor(String description) {
                Check check = schema.checkFor(description);
                return command -> {
                    checks.incrementAndGet();
                    return check.unsupportedPart(command);
                };
            }
        };
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void open(StateMachine... machines) {
        for (int i = 0; i < machines.length; i++) {
            cluster.host("n" + (i + 1)).open("g", VOTERS, machines[i]);
        }
        settle();
    }

    private void restart(String node) {
        cluster.kill(node);
        cluster.start(node);
    }

    private void deploy(String node, StateMachine machine) {
        restart(node);
        cluster.host(node).open("g", VOTERS, machine);
        settle();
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

    private static void assertRefused(CompletableFuture<?> call, String message) {
        assertThatThrownBy(call::join)
                .cause()
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        NotDone.class,
                        cause -> assertThat(cause.reason()).isEqualTo(NotDone.Reason.REFUSED));
    }

    private static void assertHeldBack(CompletableFuture<?> call, String message) {
        assertRefused(call, message);
        assertThatThrownBy(call::join).hasCauseInstanceOf(HeldBack.class);
    }

    private void assertHeldBack(String proposer, String members) {
        String message = "because " + members + " cannot decode the type \"Move\"";
        RaftSession session = on(proposer).openSession().join();
        assertHeldBack(on(proposer).propose(MOVE), message);
        CompletableFuture<Payload> refused = session.propose(MOVE);
        CompletableFuture<Payload> next = session.propose(ADD);
        assertHeldBack(refused, message);
        assertThat(next.join()).isNotNull();
    }

    @Test
    void newCommandWaitsForTheLastMemberAlsoUnderAnUpgradedLeader() {
        open(oldRelease(), oldRelease(), oldRelease());
        deploy("n1", newRelease());
        lead("n2");
        assertHeldBack("n1", "n2, n3");
        deploy("n2", newRelease());
        lead("n2");
        assertHeldBack("n1", "n3");
        assertHeldBack("n2", "n3");

        deploy("n3", newRelease());
        checks.set(0);
        for (String node : cluster.nodes()) {
            on(node).propose(MOVE).join();
        }
        assertThat(checks).as("checks among equal members").hasValue(0);
    }

    @Test
    void lateRollbackOfOneHostHoldsNothingBack() {
        open(newRelease(), newRelease(), newRelease());
        on("n1").propose(MOVE).join();

        deploy("n3", oldRelease());

        assertThat(on("n3").status().fault()).isNotNull();
        assertThat(on("n1").propose(MOVE).join().asString()).isEqualTo("2");
    }

    @Test
    void newCommandPassesBeforeTheLastHostHasBeenCompared() {
        open(newRelease(), newRelease(), oldRelease());
        lead("n1");
        on("n1").propose(ADD).join();
        restart("n3");
        cluster.host("n3").open("g", VOTERS, newRelease());

        on("n3").awaitReady().join();

        assertThat(on("n1").propose(MOVE).join().asString()).isEqualTo("2");
    }

    @Test
    void hostsOfBothReleasesTellANewCommandFromAnInvalidOne() {
        open(newRelease(), oldRelease(), oldRelease());
        for (String node : List.of("n1", "n2")) {
            assertHeldBack(node, "n2, n3");
            RaftSession session = on(node).openSession().join();
            assertHeldBack(
                    on(node).proposeOnce(new SessionCommand(session.id(), 1, 1, MOVE)), "n3");
            for (String invalid : List.of("", "{", "7", MOVE.asString().replace("Move", "Jump"))) {
                assertThatThrownBy(on(node).propose(Payload.of(invalid))::join)
                        .as("%s on %s", invalid, node)
                        .hasCauseExactlyInstanceOf(NotDone.class);
            }
        }
    }

    @Test
    void refusalOfAStateMachineKeepsItsTypeWhenForwarded() {
        cluster.host("n3").openWitness("g", VOTERS);
        open(newRelease(), newRelease());
        verdict = new HeldBack("needs version 2");
        assertHeldBack(on("n3").propose(ADD), "needs version 2");
        verdict = new NotDone(NotDone.Reason.REFUSED, "the command is held back by customs");
        assertThatThrownBy(on("n3").propose(ADD)::join).hasCauseExactlyInstanceOf(NotDone.class);
    }

    /** Returns a new release whose timer follows the first command with a {@link Move}. */
    private StateMachine releaseWithTimer(long dueMillis) {
        return new Counter<>(Change.class) {
            @Override
            protected ScheduledCommand<Change> nextScheduledCommand() {
                return state().commands() == 1 ? ScheduledCommand.at(dueMillis, new Move()) : null;
            }
        };
    }

    private String count(String node) {
        return on(node).read(Payload.of("\"\"")).join().asString();
    }

    @Test
    void scheduledCommandRunsOnceAtItsDeadline() {
        open(oldRelease(), oldRelease(), oldRelease());
        on("n1").propose(ADD).join();
        long dueMillis = on("n1").logTimeMillis() + 60_000;
        cluster.nodes().forEach(node -> deploy(node, releaseWithTimer(dueMillis)));
        cluster.pass(Duration.ofMillis(dueMillis - on("n1").logTimeMillis() - 500));
        assertThat(count("n1")).isEqualTo("1");
        cluster.pass(Duration.ofSeconds(1));
        assertThat(count("n1")).isEqualTo("2");
        settle();
        assertThat(count("n1")).isEqualTo("2");
    }

    @Test
    void scheduledCommandOfANewTypeWaitsForTheLastMember() {
        open(oldRelease(), oldRelease(), oldRelease());
        on("n1").propose(ADD).join();
        deploy("n1", releaseWithTimer(0));
        deploy("n2", releaseWithTimer(0));
        for (String leader : List.of("n1", "n3", "n2")) {
            lead(leader);
            assertThat(count("n3")).as("under " + leader).isEqualTo("1");
        }
        restart("n3");
        settle();
        assertThat(count("n1")).as("while n3 is away").isEqualTo("1");

        cluster.host("n3").open("g", VOTERS, releaseWithTimer(0));
        settle();
        cluster.nodes().forEach(node -> assertThat(count(node)).isEqualTo("2"));
    }

    @Test
    void validationRefusesATimersCommandOnlyForClients() {
        open(oldRelease(), oldRelease(), oldRelease());
        on("n1").propose(ADD).join();
        verdict = new HeldBack("needs version 2");
        cluster.nodes().forEach(node -> deploy(node, releaseWithTimer(0)));
        assertThat(count("n1")).isEqualTo("1");

        verdict = null;
        closedForBusiness = true;
        assertRefused(on("n1").propose(MOVE), "closed");
        settle();
        assertThat(count("n1")).isEqualTo("2");
    }

    @Test
    void rollbackHoldsTheCommandBackAgain() {
        open(newRelease(), newRelease(), newRelease());
        on("n1").propose(ADD).join();
        deploy("n3", oldRelease());
        assertHeldBack("n1", "n3");
        deploy("n3", newRelease());
        assertThat(on("n1").propose(MOVE).join().asString()).isEqualTo("3");
    }

    @Test
    void memberThatIsDownCountsUntilItIsRemoved() {
        open(newRelease(), newRelease(), oldRelease());
        cluster.kill("n3");
        deploy("n1", newRelease());
        deploy("n2", newRelease());
        assertHeldBack("n1", "n3");
        on("n1").changeMembers(MembershipChange.builder().remove("n3").build()).join();
        settle();
        assertThat(on("n1").propose(MOVE).join().asString()).isEqualTo("2");
    }

    @Test
    void restartedMemberCountsBeforeItOpensTheGroup() {
        open(newRelease(), newRelease(), oldRelease());
        for (int boot = 0; boot < 2; boot++) {
            restart("n3");
            settle();
            assertHeldBack("n1", "n3");
        }
    }

    @Test
    void commandProposedWhileTheReplicaOpensIsHeldBack() {
        cluster.host("n1").open("g", VOTERS, oldRelease());
        cluster.host("n2").open("g", VOTERS, newRelease());
        cluster.host("n3").open("g", VOTERS, oldRelease());
        settle();
        lead("n1");
        restart("n2");
        RaftGroup opening = cluster.host("n2").open("g", VOTERS, newRelease());
        for (var call : List.of(opening.propose(MOVE), opening.propose(MOVE))) {
            assertRefused(call, "cannot decode the type \"Move\"");
        }
    }

    @Test
    void memberWithoutASchemaHoldsNothingBackAndIsCheckedByTheLeader() {
        StateMachine silent =
                new Counter<>(Change.class) {
                    @Override
                    public CommandSchema commandSchema() {
                        return null;
                    }
                };
        open(oldRelease(), oldRelease(), silent);
        lead("n1");
        assertHeldBack("n3", "n1, n2");
        deploy("n1", newRelease());
        deploy("n2", newRelease());
        assertThat(on("n1").propose(MOVE).join().asString()).isEqualTo("2");
    }

    @Test
    void witnessIsHeldBackButHoldsNothingBack() {
        cluster.host("n3").openWitness("g", VOTERS);
        open(newRelease(), oldRelease());
        lead("n1");
        assertHeldBack("n3", "n2");
        deploy("n2", newRelease());
        assertThat(on("n3").propose(MOVE).join().asString()).isEqualTo("2");
    }

    @Test
    void validationRunsForProposalsButNotAtReplay() {
        open(newRelease(), newRelease(), newRelease());
        on("n1").propose(ADD).join();
        closedForBusiness = true;
        cluster.nodes().forEach(node -> deploy(node, newRelease()));
        assertRefused(on("n1").propose(ADD), "the shop is closed");
        assertThat(on("n1").read(Payload.of("\"\"")).join().asString()).isEqualTo("1");
    }

    @Test
    void repeatedSessionCommandGetsItsResultAlthoughItIsNowInvalid() {
        cluster.host("n3").openWitness("g", VOTERS);
        open(newRelease(), newRelease());
        RaftSession session = on("n1").openSession().join();
        SessionCommand first = new SessionCommand(session.id(), 1, 1, ADD);
        Payload result = on("n1").proposeOnce(first).join();
        closedForBusiness = true;

        assertThat(on("n1").proposeOnce(first).join()).isEqualTo(result);
        assertThat(on("n2").proposeOnce(first).join()).isEqualTo(result);
        assertThatThrownBy(on("n3").proposeOnce(first)::join)
                .hasCauseInstanceOf(OutcomeUnknown.class);
        assertRefused(on("n2").proposeOnce(new SessionCommand(session.id(), 2, 1, ADD)), "closed");

        closedForBusiness = false;
        on("n2").proposeOnce(new SessionCommand(session.id(), 3, 3, ADD)).join();
        closedForBusiness = true;
        assertThatThrownBy(on("n2").proposeOnce(first)::join)
                .as("after its result was released")
                .hasCauseInstanceOf(OutcomeUnknown.class);
    }

    @Test
    void repeatedSessionCommandGetsItsResultAlthoughItIsNowHeldBack() {
        open(newRelease(), newRelease(), newRelease());
        SessionCommand move = new SessionCommand(on("n1").openSession().join().id(), 1, 1, MOVE);
        Payload result = on("n1").proposeOnce(move).join();
        settle();
        on("n3").snapshot().join();
        deploy("n3", oldRelease());
        assertRefused(on("n2").propose(MOVE), "n3");
        assertThat(on("n2").proposeOnce(move).join()).isEqualTo(result);
        assertThat(on("n3").proposeOnce(move).join()).isEqualTo(result);
    }

    @Test
    void refusedRetryOfAWitnessHasAnUnknownOutcomeAndBlocksNothing() {
        cluster.host("n3").openWitness("g", VOTERS);
        open(newRelease(), newRelease());
        lead("n1");
        RaftSession session = on("n3").openSession().join();
        onApply =
                () -> {
                    onApply = () -> {};
                    closedForBusiness = true;
                    cluster.isolate("n1"); // loses the reply
                };
        assertThatThrownBy(session.propose(ADD)::join)
                .cause()
                .isInstanceOf(OutcomeUnknown.class)
                .hasMessageContaining("the shop is closed");
        cluster.heal();
        closedForBusiness = false;
        assertThat(session.propose(ADD).join().asString()).isEqualTo("2");
    }

    @Test
    @Tag("slow")
    void everyRelatedSchemaOfAMemberCountsForItsUnlistedGroups() {
        Map<String, Class<?>> onN3 = Map.of("g", Change.class, "h", Sibling.class);
        for (String name : List.of("g", "h")) {
            for (int i = 0; i < 260; i++) {
                cluster.host("n3")
                        .open(name + i, List.of(NodeId.of("n3")), new Counter<>(onN3.get(name)));
            }
            cluster.host("n1").open(name, VOTERS, new Counter<>(Latest.class));
            cluster.host("n2").open(name, VOTERS, new Counter<>(Latest.class));
            cluster.host("n3").open(name, VOTERS, new Counter<>(onN3.get(name)));
        }
        settle();
        Codec<Latest> latest = JsonCodecs.of(Latest.class);
        for (String name : List.of("g", "h")) {
            RaftGroup group = cluster.host("n1").group(name);
            assertHeldBack(group.propose(latest.encode(new Drop())), "n3 cannot decode");
            Payload known = latest.encode(name.equals("g") ? new Move() : new Swap());
            assertThat(group.propose(known).join().asString()).isEqualTo("1");
        }
    }

    @Test
    void groupsBeyondThoseThatAHostListsAreHeldBack() {
        for (int i = 0; i < 260; i++) {
            cluster.host("n3").open("other" + i, List.of(NodeId.of("n3")), oldRelease());
        }
        open(newRelease(), newRelease(), oldRelease());
        assertHeldBack("n1", "n3");
        deploy("n3", newRelease());
        assertThat(on("n1").propose(MOVE).join().asString()).isEqualTo("2");
    }
}
