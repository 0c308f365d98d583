package dev.lockstep.raft.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.RequestLogTime;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.SumMachine;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The work of a replica's turn, and its order. */
class ReplicaTurnTest {
    private static final String UNPUBLISHED = "housekeeping would replace this";

    private final List<Long> establishedTerms = new ArrayList<>();
    private final SteppedHosts hosts =
            new SteppedHosts(
                    RaftOptions.defaults().with().compareStateEvery(10).build(),
                    new RaftListener() {
                        @Override
                        public void leadershipTaken(GroupId group, long term) {
                            establishedTerms.add(term);
                        }
                    });
    private final List<Replica> replicas = hosts.open("sum", SumMachine::new);
    private final Replica leader = replicas.get(0);
    private final Replica follower = replicas.get(1);

    @Test
    void writeRunsNoHousekeepingUntilTheNextHeartbeat() {
        GroupHandle handle = hosts.handleOf(leader);
        handle.view().noLeaderCause(UNPUBLISHED);

        CompletableFuture<Payload> sum = handle.propose(Payload.of(1));
        hosts.settle();

        assertThat(sum).isCompleted();
        assertThat(handle.view().noLeaderCause()).isEqualTo(UNPUBLISHED);
        long writtenNanos = hosts.nanoTime();
        hosts.runUntil(() -> handle.view().noLeaderCause() == null);
        assertThat(Duration.ofNanos(hosts.nanoTime() - writtenNanos))
                .isLessThanOrEqualTo(handle.options().heartbeatInterval());
    }

    @Test
    void roleChangeCausedByAnAppendRunsHousekeepingAtOnce() {
        hosts.isLost = envelope -> true;
        hosts.sent.clear();
        leader.context().view().noLeaderCause(UNPUBLISHED);

        announceNewLeader(follower, leader);
        hosts.settle();

        assertThat(leader.leads()).isFalse();
        assertThat(leader.context().view().noLeaderCause()).isNull();
        assertThat(hosts.sent).anyMatch(each -> each.message() instanceof RequestLogTime);
    }

    @Test
    void leadershipIsAnnouncedAsSoonAsItsFirstEntryIsApplied() {
        establishedTerms.clear();
        hosts.pause("apply");
        Replica elected = hosts.open("other", SumMachine::new).get(0);
        assertThat(establishedTerms).isEmpty();

        hosts.resume();
        hosts.settle();

        assertThat(establishedTerms).containsExactly(elected.core().term());
    }

    @Test
    void proposalInTheTurnOfALeaderChangeWaitsForTheFormerLeadersReply() {
        hosts.isLost = envelope -> true;
        CompletableFuture<Payload> unusedFirst = hosts.handleOf(follower).propose(Payload.of(1));
        hosts.settle();

        announceNewLeader(replicas.get(2), follower);
        CompletableFuture<Payload> unusedSecond = hosts.handleOf(follower).propose(Payload.of(2));
        hosts.settle();

        assertThat(forwards()).hasSize(1);
        hosts.runUntil(() -> forwards().size() == 2);
    }

    @Test
    void eachProposalOfAForwardedRunIsAppendedOnce() {
        hosts.isLost = envelope -> envelope.message() instanceof ForwardProposal;
        List<CompletableFuture<Payload>> sums =
                List.of(1, 10, 100).stream()
                        .map(addend -> hosts.handleOf(follower).propose(Payload.of(addend)))
                        .toList();
        hosts.settle();

        CoreLoop loop = leader.context().coreLoop();
        loop.post(() -> loop.received(forwards()));

        assertThat(sums).map(sum -> hosts.get(sum).asLong()).containsExactly(1L, 11L, 111L);
    }

    @Test
    void rejectionByTheCoreDoesNotDelayTheNextProposal() {
        RaftOptions oneEntry = RaftOptions.defaults().with().maxUncommittedBytes(1).build();
        SteppedHosts small = new SteppedHosts(oneEntry, new RaftListener() {});
        List<Replica> group = small.open("sum", SumMachine::new);
        GroupHandle handle = small.handleOf(group.get(0));
        assertThat(small.get(handle.propose(Payload.of(1))).asLong()).isEqualTo(1);
        small.isLost = envelope -> envelope.message() instanceof ForwardProposal;
        CompletableFuture<Payload> unusedForward =
                small.handleOf(group.get(1)).propose(Payload.of(10));
        small.settle();

        // The forward fills the backlog after the local proposal has been admitted.
        List<Envelope> forward = small.sent.stream().filter(small.isLost).toList();
        handle.context().coreLoop().post(() -> handle.context().coreLoop().received(forward));
        CompletableFuture<Payload> rejected = handle.propose(Payload.of(100));
        assertThat(rejected).isNotDone();
        small.settle();
        assertThat(rejected).isCompletedExceptionally();

        CompletableFuture<Payload> next = handle.propose(Payload.of(1_000));
        small.settle();
        assertThat(next).isCompletedWithValue(Payload.of(1_011));
    }

    @Test
    void haltedReplicaRefusesSequentialReads() {
        follower.driver().post(new Event.Failed(new Fault(Fault.Code.BUG, "for the test")));
        hosts.settle();

        CompletableFuture<Payload> read = readSequentially(follower);
        hosts.settle();

        assertThat(read).isCompletedExceptionally();
    }

    @Test
    void divergedReplicaServesNoReadWhileItRecordsTheFault() {
        List<Long> hashes = new ArrayList<>(List.of(1L, 1L, 2L));
        List<Replica> group = hosts.open("diverging", () -> hashingTo(hashes.remove(0)));
        Replica victim =
                group.stream()
                        .filter(each -> each.core().self().node().value().equals("n3"))
                        .findAny()
                        .orElseThrow();
        for (int i = 0; i < 10; i++) {
            CompletableFuture<Payload> unused = hosts.handleOf(group.get(0)).propose(Payload.of(1));
        }
        hosts.runUntil(victim.core()::isDistrusted);
        hosts.pause("log");

        CompletableFuture<Payload> read = readSequentially(victim);
        hosts.runUntil(read::isDone);

        assertThat(read).isCompletedExceptionally();
    }

    private static SumMachine hashingTo(long hash) {
        return new SumMachine() {
            @Override
            public OptionalLong stateHash() {
                return OptionalLong.of(hash);
            }
        };
    }

    private CompletableFuture<Payload> readSequentially(Replica replica) {
        return hosts.handleOf(replica).read(Payload.EMPTY, ReadLevel.sequential(0));
    }

    private List<Envelope> forwards() {
        return hosts.sent.stream()
                .filter(each -> each.message() instanceof ForwardProposal)
                .toList();
    }

    /** Delivers an empty append of the next term. */
    private static void announceNewLeader(Replica from, Replica to) {
        RaftCore core = to.core();
        AppendEntries append =
                new AppendEntries(core.term() + 1, core.last(), List.of(), core.commitIndex());
        GroupContext context = to.context();
        context.coreLoop()
                .received(new Envelope(context.group().key(), from.core().self(), append));
    }
}
