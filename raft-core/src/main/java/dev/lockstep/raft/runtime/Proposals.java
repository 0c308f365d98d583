package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The proposals of one replica from {@code propose} to their end. Used in the host's loop only.
 * Each is in one place:
 *
 * <pre>
 *   waiting ----> offered to the core ----> admitted (this replica leads) ----> applying ----> done
 *      ^                 |    |
 *      |   no leader     |    +-----------> forwarded to the leader ----> done, not done, unknown
 *      +-----------------+
 * </pre>
 *
 * Until a proposal may have left this host or stands in its log, its deadline means surely not
 * done; after that it means unknown, and so does the end of the leadership under which it was
 * admitted or forwarded.
 *
 * <p>What a session makes repeatable waits again instead of ending as unknown, until its deadline;
 * so it does when a leader doesn't answer in time. Whichever try is answered first then ends it:
 * the session sees to it that all get the same answer.
 */
final class Proposals {
    private final Duration pause;
    private final Supplier<Duration> retryHint;
    private final PendingBytes pendingBytes;
    private final LongSupplier ids;
    private final ArrayDeque<Proposal> waiting = new ArrayDeque<>(1);

    /**
     * Refused for want of room, and not to be ended for it since an earlier try may have done
     * something. They wait a little, so that they aren't refused again and again.
     */
    private final ArrayDeque<Proposal> postponed = new ArrayDeque<>(1);

    private long refusedBytes;

    /** When those are offered again; meaningful while there are some. */
    private long resumeNanos;

    private final ArrayDeque<Proposal> offered = new ArrayDeque<>(1);
    private final ArrayDeque<Admitted> admitted = new ArrayDeque<>(1);
    private final ForwardedProposals forwarded;
    private final Unfinished unfinished = new Unfinished();

    private record Admitted(LogPosition at, Proposal proposal) {}

    /**
     * @param pause how long one waits that is not ended for want of room
     * @param patience how long a leader may take to answer, at first
     * @param retryHint when who is refused should come back
     * @param pendingBytes where the weight of each local proposal was added, and is taken off at
     *     its end
     * @param ids draws a number for another attempt
     */
    Proposals(
            Duration pause,
            Duration patience,
            Supplier<Duration> retryHint,
            PendingBytes pendingBytes,
            LongSupplier ids) {
        this.pause = pause;
        this.forwarded = new ForwardedProposals(patience);
        this.retryHint = retryHint;
        this.ids = ids;
        this.pendingBytes = pendingBytes;
    }

    /** Takes a proposal of this host; it waits to be offered. */
    void add(Proposal proposal) {
        unfinished.add(proposal);
        waiting.addLast(proposal);
    }

    /** Hands every waiting proposal to the core; the effects that answer come in the same order. */
    void offerAll(Consumer<Proposal> core) {
        for (Proposal proposal = waiting.pollFirst();
                proposal != null;
                proposal = waiting.pollFirst()) {
            if (!proposal.finished) {
                offered.addLast(proposal);
                core.accept(proposal);
            }
        }
    }

    /** How many haven't ended. */
    int unfinished() {
        return unfinished.size();
    }

    /** Whether one has left this host, stands in its log, or is being applied. */
    boolean areUnderWay() {
        return unfinished.size() > waiting.size() + postponed.size();
    }

    /**
     * Whether anybody, here or elsewhere, waits for one that stands in the log and isn't being
     * applied.
     */
    boolean areAdmitted() {
        return admitted.stream().anyMatch(each -> !each.proposal().finished);
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** The bytes of all that ended for want of room: they have ended, and nothing was done. */
    long refusedBytes() {
        return refusedBytes;
    }

    /** When those that were refused for want of room wait again; the maximum for never. */
    long resumeNanos() {
        return postponed.isEmpty() ? Long.MAX_VALUE : resumeNanos;
    }

    /** Lets those wait to be offered whose time has come. */
    void resume(long nowNanos) {
        if (resumeNanos() <= nowNanos) {
            waiting.addAll(postponed);
            postponed.clear();
        }
    }

    void admitted(LogPosition at) {
        Proposal proposal = offered.removeFirst();
        proposal.exposed = true;
        if (!proposal.repeatable) {
            proposal.forgetPayload(); // it stands in the log
        }
        proposal.completion.routed(PendingCall.Route.CORE_APPLY);
        admitted.addLast(new Admitted(at, proposal));
    }

    /** A proposal of another replica: it has its deadline there. */
    void admittedFor(Completion completion, LogPosition at) {
        admitted.addLast(
                new Admitted(at, new Proposal(0, Payload.EMPTY, completion, Long.MAX_VALUE)));
    }

    void refused(Effect.Refused.Reason reason, long nowNanos) {
        Proposal proposal = offered.removeFirst();
        switch (reason) {
            case NO_LEADER -> waiting.addLast(proposal);
            case OVERLOADED -> noRoom(proposal, overloaded(), nowNanos);
            case DISK_FULL -> noRoom(proposal, diskFull(), nowNanos);
        }
    }

    static NotDone diskFull() {
        return new NotDone(
                NotDone.Reason.DISK_FULL,
                "the leader's disk has no room for it, and no other voter with room has taken over"
                        + " yet; nothing was done. Make room there; until then it may be tried again");
    }

    Overloaded overloaded() {
        return overloaded(Duration.ZERO);
    }

    /** When the leader wants to be asked again; zero when that isn't said. */
    static Duration hintOf(ProposalReply reply) {
        boolean isThere = reply.result().size() == Long.BYTES;
        return Duration.ofMillis(isThere ? Math.max(0, reply.result().asLong()) : 0);
    }

    /** Neither the leader's backlog nor that of this host says enough by itself. */
    private Overloaded overloaded(Duration leadersHint) {
        Duration own = retryHint.get();
        Duration retryAfter = own.compareTo(leadersHint) < 0 ? leadersHint : own;
        return new Overloaded(
                "the leader has too much that isn't committed or applied yet, or its log has come"
                        + " to its bound and waits for snapshots; nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    /** The next offered proposal left for the leader, or, if it couldn't be sent, surely didn't. */
    void forwarded(ReplicaId leader, boolean sent, long nowNanos) {
        Proposal proposal = offered.removeFirst();
        if (proposal.finished) {
            return; // by the answer to an earlier try
        }
        if (sent) {
            proposal.exposed = true;
            proposal.completion.routed(PendingCall.Route.CORE_END);
            forwarded.add(leader, proposal, nowNanos);
        } else {
            waiting.addLast(proposal);
        }
    }

    /**
     * The leader's answer to a forwarded proposal; ignored when it comes from elsewhere or too
     * late.
     *
     * @return whether the proposal waits to be offered again
     */
    boolean replied(
            ReplicaId from, ProposalReply reply, Consumer<Runnable> endLoop, long nowNanos) {
        Proposal proposal = forwarded.answered(from, reply.id());
        if (proposal == null) {
            Proposal tried = forwarded.triedAs(reply.id());
            if (tried != null && reply.outcome() == ProposalReply.Outcome.DONE) {
                done(tried, reply, endLoop);
                waiting.remove(tried);
                postponed.remove(tried);
            }
            return false;
        }
        switch (reply.outcome()) {
            case DONE -> done(proposal, reply, endLoop);
            case NOT_LEADER -> {
                // This try was sent once, and that one says that it appended nothing.
                tryAgain(proposal);
            }
            case OVERLOADED -> noRoom(proposal, overloaded(hintOf(reply)), nowNanos);
            case DISK_FULL -> noRoom(proposal, diskFull(), nowNanos);
            case NOT_DONE ->
                    notDone(
                            proposal,
                            new NotDone(NotDone.Reason.REFUSED, reply.result().asString()));
            case UNKNOWN -> {
                OutcomeUnknown why = new OutcomeUnknown(reply.result().asString());
                if (reply.index() > 0) {
                    finish(proposal, why); // the answer to another try would be the same
                } else {
                    unknown(proposal, why);
                }
            }
        }
        return waiting.peekLast() == proposal;
    }

    private void done(Proposal proposal, ProposalReply reply, Consumer<Runnable> endLoop) {
        end(proposal);
        proposal.completion.routed(PendingCall.Route.END);
        endLoop.accept(() -> proposal.completion.done(reply.index(), reply.result()));
    }

    /**
     * Goes on with those whose answer didn't come in time, and may be lost: they are offered again
     * where that is allowed, and end as unknown where it isn't.
     */
    void giveUpSilent(long nowNanos) {
        forwarded.takeSilent(
                nowNanos,
                sent ->
                        unknown(
                                sent.proposal(),
                                new OutcomeUnknown(
                                        "the command was sent to "
                                                + sent.leader()
                                                + ", which hasn't led all the time since, and hasn't"
                                                + " answered; it may still take effect")));
    }

    /** When the next of them is given up; the maximum when there is none. */
    long silentNanos() {
        return forwarded.silentNanos();
    }

    /**
     * Who proposed these committed entries here, each by its place; null where nobody did. A place
     * may be another's by now: one message can depose a leader and bring what was committed instead
     * of its own entries.
     */
    @Nullable Proposal[] takeFor(List<Entry> entries) {
        @Nullable Proposal[] found = new Proposal[entries.size()];
        for (int i = 0; i < found.length && !admitted.isEmpty(); i++) {
            Entry entry = entries.get(i);
            if (admitted.peekFirst().at().index() == entry.index()) {
                Admitted next = admitted.removeFirst();
                if (next.at().term() == entry.term()) {
                    found[i] = next.proposal();
                    next.proposal().completion.routed(PendingCall.Route.APPLY);
                } else {
                    notDone(
                            next.proposal(),
                            new NotDone(
                                    NotDone.Reason.OVERWRITTEN,
                                    "the command was appended at "
                                            + next.at()
                                            + ", and the next leader committed another in its"
                                            + " place; nothing was done"));
                }
            }
        }
        return found;
    }

    /** The state machine has answered these; nothing waits for them any more. */
    void finished(@Nullable Proposal[] applied) {
        for (Proposal proposal : applied) {
            if (proposal != null) {
                end(proposal);
            }
        }
    }

    /**
     * A snapshot takes the place of everything up to an index. What was proposed here and stands
     * there is answered by nobody: the state machine never sees it by itself. One of a session asks
     * again, and finds its answer in the snapshot.
     */
    void passedBy(long index) {
        while (!admitted.isEmpty() && admitted.peekFirst().at().index() <= index) {
            Admitted passed = admitted.removeFirst();
            unknown(
                    passed.proposal(),
                    new OutcomeUnknown(
                            "the command was appended at "
                                    + passed.at()
                                    + ", and this replica went on from a snapshot behind it; it may"
                                    + " have taken effect"));
        }
    }

    /**
     * This replica doesn't lead any more: what it had admitted beyond the commit index may or may
     * not commit.
     */
    void leadershipLost(long commitIndex) {
        while (!admitted.isEmpty() && admitted.peekLast().at().index() > commitIndex) {
            Admitted lost = admitted.removeLast();
            unknown(lost.proposal(), leadershipEnded(lost.at()));
        }
    }

    private static OutcomeUnknown leadershipEnded(LogPosition at) {
        return new OutcomeUnknown(
                "the leadership under which the command was appended at "
                        + at
                        + " ended before it was known to be committed; it may still take effect");
    }

    /**
     * Another leader, or none. The former one still answers for a moment, if it lives: it may have
     * handed over while its state machine was at work on what it had committed.
     */
    void leaderChanged(@Nullable ReplicaId leader, long term, long nowNanos) {
        forwarded.leaderChanged(leader, term, nowNanos, this::again);
    }

    /** When the next deadline passes. */
    long deadlineNanos() {
        Proposal oldest = unfinished.oldest();
        return oldest == null ? Long.MAX_VALUE : oldest.deadlineNanos;
    }

    void expire(long nowNanos, @Nullable String noLeaderCause) {
        Proposal oldest = unfinished.oldest();
        while (oldest != null && oldest.deadlineNanos <= nowNanos) {
            if (oldest.exposed) {
                forwarded.forget(oldest);
                finish(
                        oldest,
                        new OutcomeUnknown(
                                NoLeaderCause.append(
                                        "no result before the deadline; the command may still take"
                                                + " effect",
                                        noLeaderCause)));
            } else {
                finish(
                        oldest,
                        new NotDone(
                                NotDone.Reason.NO_LEADER,
                                NoLeaderCause.append(
                                        "no leader could be reached before the deadline; nothing was"
                                                + " done",
                                        noLeaderCause)));
            }
            oldest = unfinished.oldest();
        }
        waiting.removeIf(proposal -> proposal.finished);
        postponed.removeIf(proposal -> proposal.finished);
    }

    /** Ends everything: the replica has stopped. */
    void endAll(NotDone ifNotExposed) {
        leadershipLost(-1);
        forwarded.clear();
        waiting.clear();
        postponed.clear();
        offered.forEach(proposal -> proposal.exposed = true); // a core that broke may have taken it
        offered.clear();
        for (Proposal oldest = unfinished.oldest(); oldest != null; oldest = unfinished.oldest()) {
            if (oldest.exposed) {
                finish(
                        oldest,
                        new OutcomeUnknown(
                                "this replica stopped before the outcome was known: "
                                        + ifNotExposed.getMessage()));
            } else {
                finish(oldest, ifNotExposed);
            }
        }
    }

    /** This try did nothing; an earlier one may have, so then it goes on. */
    private void notDone(Proposal proposal, NotDone why) {
        if (proposal.repeated || proposal.repeatable) {
            tryAgain(proposal);
        } else {
            finish(proposal, why);
        }
    }

    /** Nothing came of the last try. */
    private void tryAgain(Proposal proposal) {
        proposal.exposed = proposal.repeated;
        waitAgain(proposal);
    }

    /** Its caller is told at once, unless an earlier try may have done something. */
    private void noRoom(Proposal proposal, NotDone why, long nowNanos) {
        if (!proposal.repeated) {
            refusedBytes += proposal.finished ? 0 : proposal.weightBytes();
            finish(proposal, why);
        } else if (!proposal.finished) {
            if (postponed.isEmpty()) {
                resumeNanos = nowNanos + pause.toNanos();
            }
            proposal.id = ids.getAsLong();
            postponed.addLast(proposal);
        }
    }

    private void unknown(Proposal proposal, OutcomeUnknown why) {
        if (proposal.repeatable) {
            again(proposal);
        } else {
            finish(proposal, why);
        }
    }

    private void again(Proposal proposal) {
        if (!proposal.finished) {
            proposal.repeated = true;
            proposal.completion.repeated();
            forwarded.triesAgain(proposal, ids.getAsLong());
            waiting.addLast(proposal);
        }
    }

    /** The same answer may come once more, when it was sent again and appended. */
    private void waitAgain(Proposal proposal) {
        if (!proposal.finished) {
            proposal.id = ids.getAsLong();
            waiting.addLast(proposal);
        }
    }

    private void finish(Proposal proposal, NotDone why) {
        if (!proposal.finished) {
            end(proposal);
            proposal.completion.notDone(why);
        }
    }

    private void finish(Proposal proposal, OutcomeUnknown why) {
        if (!proposal.finished) {
            end(proposal);
            proposal.completion.unknown(why);
        }
    }

    private void end(Proposal proposal) {
        if (!proposal.earlierIds().isEmpty()) {
            forwarded.forget(proposal);
        }
        if (unfinished.remove(proposal)) {
            proposal.forgetPayload(); // what is admitted or being applied may be long in ending
            pendingBytes.add(-proposal.weightBytes());
        }
    }
}
