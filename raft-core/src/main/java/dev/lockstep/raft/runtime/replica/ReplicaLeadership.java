package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.duty.LeaderDuties;
import dev.lockstep.raft.runtime.duty.Leadership;
import dev.lockstep.raft.runtime.proposal.MemberReleases;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.proposal.TimerValidation;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Connects a leader's duties to the parts of its replica. */
final class ReplicaLeadership implements Leadership {
    private final GroupContext context;
    private final CoreDriver driver;
    private final ReplicaProposals proposals;
    private final ReplicaAdmin admin;
    private final MemberReleases releases;
    private final LeaderDuties duties;

    /** Null until a timer has been due, to keep idle groups small. */
    private @Nullable TimerGate timers;

    ReplicaLeadership(
            GroupContext context,
            CoreDriver driver,
            ReplicaProposals proposals,
            ReplicaAdmin admin,
            MemberReleases releases,
            Function<Leadership, LeaderDuties> duties) {
        this.context = context;
        this.driver = driver;
        this.proposals = proposals;
        this.admin = admin;
        this.releases = releases;
        this.duties = duties.apply(this);
    }

    LeaderDuties duties() {
        return duties;
    }

    @Override
    public GroupContext context() {
        return context;
    }

    @Override
    public RaftOptions options() {
        return driver.options();
    }

    @Override
    public CoreStatus core() {
        return driver.core();
    }

    @Override
    public long logMillis() {
        return driver.logMillis();
    }

    @Override
    public void post(Runnable task) {
        context.turn()
                .post(
                        () -> {
                            task.run();
                            duties.run(driver.nowNanos());
                        });
    }

    @Override
    public void step(Event event) {
        driver.step(event);
    }

    @Override
    public void propose(EntryKind kind, Payload payload) {
        if (!kind.isForClients()) {
            throw new IllegalArgumentException("only the core appends entries of kind " + kind);
        }
        proposals.proposeOwn(
                new Proposal(
                        context.nextId(),
                        kind,
                        payload,
                        new Unobserved(core(), core().term()),
                        context.deadlineNanos()));
    }

    /** Ignores the outcome, and keeps a proposal from being retried after its term. */
    private record Unobserved(CoreStatus core, long term) implements Completion {
        @Override
        public boolean isAbandoned() {
            return core.role() != Role.LEADER || core.term() != term;
        }

        @Override
        public void done(long index, Payload result) {}

        @Override
        public void notDone(NotDone cause) {}

        @Override
        public void unknown(OutcomeUnknown cause) {}
    }

    @Override
    public @Nullable NotDone proposeCommand(Payload command, Completion completion) {
        TimerValidation validation = new TimerValidation();
        NotDone refusal = proposals.refusalOf(command, validation);
        if (refusal == null) {
            timers = timers == null ? new TimerGate(driver, context, admin, releases) : timers;
            refusal = timers.refusal(command, validation);
            if (refusal != null && timers.hasJustAsked()) {
                completion.notDone(refusal); // retried like a refusal, but not reported
                return null;
            }
        }
        if (refusal == null) {
            proposals.proposeOwn(
                    new Proposal(
                                    context.nextId(),
                                    command.compact(),
                                    completion,
                                    context.deadlineNanos())
                            .urgent());
        }
        return refusal;
    }

    @Override
    public void changeMembers(
            MembershipChange change, long untilNanos, Waiter<Configuration> waiter) {
        admin.change(change, untilNanos, waiter);
    }
}
