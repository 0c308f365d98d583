package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.message.CheckCommands;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.proposal.MemberReleases;
import dev.lockstep.raft.runtime.proposal.TimerValidation;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.ReplicaSender;
import dev.lockstep.raft.runtime.turn.ReplySender;
import dev.lockstep.raft.spi.ScheduledCommand;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Decides on a timer's command that {@code validateProposed} refuses with an exception other than
 * {@link HeldBack}. That is either a rule for clients, which must not stop the timers, or a version
 * gate, without which older members would halt. A member whose own code schedules the same command
 * can apply it, so the leader asks the members that may run older code:
 *
 * <pre>
 *   the member's version   validation has read the lowest version   it has not
 *   is lower               the timer waits                          the member must agree
 *   is not lower           the member must agree, unless silent     the member is not asked
 * </pre>
 *
 * <p>Equal versions prove nothing, because a deploy may leave the version to a second restart.
 * Confined to the core loop.
 *
 * <p>A {@code CheckCommands} without commands asks for the member's next scheduled command. A
 * different answer from a member that has applied less than the leader had at its first attempt
 * counts as silence.
 */
final class TimerGate {
    private static final Logger LOG = Loggers.of(TimerGate.class);
    private static final long NEVER = Long.MAX_VALUE;

    private final CoreDriver driver;
    private final GroupContext context;
    private final Applier applier;
    private final ReplicaSender sender;
    private final ReplySender replies;
    private final MemberReleases releases;

    /** Null until this replica has led while such a command was due. */
    private @Nullable Survey survey;

    private boolean hasWarned;

    /** The questions of one term. */
    private static final class Survey {
        final long term;
        final long id;
        final Map<ReplicaId, Member> members = new TreeMap<>();
        @Nullable Payload command;

        /** A member that has applied less may not have scheduled {@link #command} yet. */
        long commandIndex;

        long heldSinceNanos = NEVER;

        Survey(long term, long id) {
            this.term = term;
            this.id = id;
        }
    }

    private static final class Member {
        /** The last command that it has scheduled too. */
        @Nullable Payload agreed;

        long silentSinceNanos = NEVER;
    }

    TimerGate(
            CoreDriver driver,
            GroupContext context,
            Applier applier,
            ReplicaSender sender,
            ReplySender replies,
            MemberReleases releases) {
        this.driver = driver;
        this.context = context;
        this.applier = applier;
        this.sender = sender;
        this.replies = replies;
        this.releases = releases;
    }

    /** Returns why a command that has passed its validation must wait, or null. */
    @Nullable NotDone refusal(Payload command, TimerValidation validation) {
        Exception cause = validation.refusal();
        Configuration configuration = context.view().configuration();
        if (cause == null || configuration == null) {
            return null;
        }
        Survey current = surveyOf(command);
        boolean hasReadVersion = validation.hasReadVersion();
        List<NodeId> awaited = new ArrayList<>();
        for (ReplicaId member : configuration.membership().replicas()) {
            if (!member.isWitness()
                    && !member.equals(driver.core().self())
                    && awaits(current, member, command, hasReadVersion)) {
                awaited.add(member.node());
            }
        }
        // An uncommitted removal can be undone, so the lowest version is 0 until it commits.
        if (awaited.isEmpty() && (configuration.committed() || !hasReadVersion)) {
            current.heldSinceNanos = NEVER;
            warnOnce(cause);
            return null;
        }
        current.heldSinceNanos = Math.min(current.heldSinceNanos, driver.nowNanos());
        return new HeldBack(
                "validateProposed threw "
                        + Throwables.text(cause)
                        + ", and "
                        + (awaited.isEmpty() ? "a former member" : awaited)
                        + " may run a release without this timer. It runs once they are upgraded or"
                        + " removed. If the refusal is only for clients, override"
                        + " validateScheduledPayload to accept the command");
    }

    /** Returns whether the wait is too short to report: answers may still be in flight. */
    boolean hasJustAsked() {
        return survey != null && !hasTimedOut(survey.heldSinceNanos);
    }

    private Survey surveyOf(Payload command) {
        long term = driver.core().term();
        if (survey == null || survey.term != term) {
            survey = new Survey(term, context.nextId());
        }
        if (!Objects.equals(command, survey.command)) {
            survey.command = command;
            survey.commandIndex = driver.core().appliedIndex();
        }
        return survey;
    }

    private boolean awaits(
            Survey current, ReplicaId replica, Payload command, boolean hasReadVersion) {
        if (!hasReadVersion && !releases.isKnown(replica.node())) {
            return false; // it may never tell its version, and nothing else suggests a gate
        }
        boolean isLower = releases.hasLowerVersion(replica.node());
        if (isLower == hasReadVersion) {
            return isLower;
        }
        Member member = current.members.computeIfAbsent(replica, unused -> new Member());
        if (Objects.equals(command, member.agreed)) {
            return false;
        }
        if (!releases.tellsSchedule(replica.node())) {
            return true;
        }
        member.silentSinceNanos = Math.min(member.silentSinceNanos, driver.nowNanos());
        boolean unused = sender.sendSoon(replica, new CheckCommands(current.id, List.of()));
        return isLower || !hasTimedOut(member.silentSinceNanos);
    }

    private boolean hasTimedOut(long sinceNanos) {
        return sinceNanos != NEVER
                && driver.nowNanos() - sinceNanos >= driver.options().electionTimeout().toNanos();
    }

    /** Handles the reply and returns true if it answers a question of this class. */
    boolean onReply(ReplicaId from, ProposalReply reply) {
        if (survey == null || reply.id() != survey.id) {
            return false;
        }
        Member member = survey.members.get(from);
        if (member != null && reply.outcome() == ProposalReply.Outcome.DONE) {
            Payload answer = reply.result();
            boolean agrees = answer.size() > 0 && Objects.equals(answer.from(1), survey.command);
            if (agrees) {
                member.agreed = survey.command;
            }
            if (agrees || reply.index() >= survey.commandIndex) {
                member.silentSinceNanos = NEVER;
            }
        }
        return true;
    }

    /** Tells the leader which command this replica's state machine has scheduled. */
    void onQuestion(ReplicaId from, long id) {
        if (!driver.isStopped()) {
            Completion reply = replies.to(from, id);
            applier.peekSchedule((next, index) -> reply.done(index, answer(next)));
        }
    }

    /** The first byte tells an empty command from none. */
    private static Payload answer(@Nullable ScheduledCommand<Payload> next) {
        if (next == null) {
            return Payload.EMPTY;
        }
        ByteBuffer bytes = ByteBuffer.allocate(1 + next.command().size()).put((byte) 1);
        next.command().writeTo(bytes);
        return Payload.wrap(bytes.array());
    }

    private void warnOnce(Exception cause) {
        if (!hasWarned) {
            hasWarned = true;
            context.log()
                    .warn(
                            LOG,
                            "{}: a timer's command runs although validateProposed refuses it for clients"
                                    + " ({}). To delay the timer instead, as Lockstep 0.4 did, throw HeldBack,"
                                    + " or override validateScheduledPayload to call validateProposal. An"
                                    + " override that accepts the command ends this warning",
                            context.group(),
                            Throwables.text(cause));
        }
    }
}
