package dev.lockstep.raft.node;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One group, seen from the replica on this host. Every method may be called by any thread and
 * returns at once. Every future ends, at the latest at the proposal timeout; a failed one holds a
 * {@link dev.lockstep.raft.model.RaftException} and nothing else: {@link NotDone} (nothing
 * happened, trying again is safe) or {@link OutcomeUnknown} (the command may have taken effect).
 * Only what {@link #awaitLeader}, {@link #awaitReady}, {@link #awaitVoter} and {@link #snapshot}
 * wait for has no deadline, and ends with this replica at the latest; {@link #stopped} waits for
 * that end; and {@link #transferLeadership} has two election timeouts. What this replica's state
 * machine answers completes on the thread that runs it, everything else, forwarded commands too, on
 * another thread of the host, unless that was given an executor: what depends on them must not
 * block there. A {@code join} or {@code get} on a thread that the future needs fails at once, with
 * an {@link IllegalStateException} as the cause; the call itself may still take effect. See {@link
 * RaftHost.Builder#callbacks}.
 */
public interface RaftGroup extends AutoCloseable {
    GroupId id();

    /**
     * Replicates a command. On a follower it is forwarded to the leader; without a leader it waits
     * for one.
     *
     * @param command at most {@code maxPayloadBytes}
     * @return the state machine's answer, once the command is durable on a majority and applied
     */
    CompletableFuture<Payload> propose(Payload command);

    /**
     * The same group for an application's own types.
     *
     * @param commands of what is proposed and asked
     * @param answers of what the state machine answers
     */
    default <C, A> TypedGroup<C, A> typed(Codec<C> commands, Codec<A> answers) {
        return new TypedGroup<>(this, commands, answers);
    }

    /**
     * Opens a session, in which a command takes effect once though it is sent again and again.
     *
     * @return fails with {@link NotDone}, reason {@code TOO_MANY_SESSIONS}, when the group has
     *     {@code maxSessions}
     */
    CompletableFuture<RaftSession> openSession();

    /**
     * Replicates a command of a session that may have been opened elsewhere: for clients that
     * number their commands themselves and go on through another host when one fails. The same
     * session and sequence are the same command: whichever of its tries is applied first takes
     * effect, the others get its answer.
     *
     * @return the state machine's answer, to this try or an earlier one. {@link NotDone} speaks of
     *     this call alone; with reason {@code SESSION_EXPIRED} the session has ended, so this call
     *     did nothing, but an earlier one may have
     */
    CompletableFuture<Payload> proposeOnce(SessionCommand command);

    /**
     * Asks this replica's state machine, without writing to the log. The read is linearizable: the
     * answer holds every command that was acknowledged anywhere before this call.
     *
     * @return as {@link #read(Payload, ReadLevel)}
     */
    default CompletableFuture<Payload> read(Payload question) {
        return read(question, ReadLevel.LINEARIZABLE);
    }

    /**
     * Asks this replica's state machine, without writing to the log.
     *
     * @param level how new the answer must be
     * @return its answer; fails with {@link NotDone} only
     */
    CompletableFuture<Payload> read(Payload question, ReadLevel level);

    /**
     * As {@link #propose}, and tells the command's place in the log, for a later read at least
     * there.
     */
    CompletableFuture<Stamped> proposeStamped(Payload command);

    /** As {@link #read(Payload, ReadLevel)}, and tells how far in the log the answer reaches. */
    CompletableFuture<Stamped> readStamped(Payload question, ReadLevel level);

    /**
     * What this replica knew at the end of the last batch that touched it. Costs no more than to
     * read some fields, and waits for nothing.
     */
    GroupStatus status();

    /**
     * What this replica knows now, and, if it leads, how far each other one is. That belongs to the
     * host's event loop and would cost too much to be published after each batch of thousands of
     * groups, so it is put together when it is asked for, there. So this takes a turn of the loop,
     * and {@link #status} doesn't.
     *
     * @return fails with {@link NotDone} when the replica is closed or couldn't be opened; until it
     *     is open it waits
     */
    CompletableFuture<GroupReport> report();

    /**
     * On how many disks beside the leader's a command is. One that was acknowledged is on those of
     * a majority; this is for who wants it on more. Any replica may be asked; the leader answers.
     *
     * @param index of a command, as {@link #proposeStamped} tells it
     * @return the number of other members, witnesses aside, that are known to hold the log up to
     *     there: a new leader knows of few at first. Fails with {@link NotDone} when no leader
     *     answers
     */
    CompletableFuture<Integer> copies(long index);

    /** Completes with the leader once this replica knows one; at once when it does already. */
    CompletableFuture<NodeId> awaitLeader();

    /**
     * Completes once this replica may serve: it is open, a majority has confirmed the leader that
     * it knows, and its state machine has seen everything that was acknowledged before this call.
     * So even {@link ReadLevel#LOCAL} reads answer with that. A witness, which has no state, is
     * ready when it knows a leader.
     *
     * @return the last index that it has applied
     */
    CompletableFuture<Long> awaitReady();

    /**
     * Hands leadership over from this replica to another voter. Meanwhile proposals wait; a voter
     * that doesn't take over within an election timeout leaves everything as it was.
     *
     * @param target the voter; null for the one that holds most of the log
     * @return completes with the next leader; fails with {@link NotDone} when this replica doesn't
     *     lead, or the target isn't a voter that was heard lately, or didn't catch up in time; and
     *     with {@link OutcomeUnknown} when it was asked to take over and wasn't seen to in time
     */
    CompletableFuture<NodeId> transferLeadership(@Nullable NodeId target);

    /** Who belongs to the group, as far as this replica's log says; null until it is founded. */
    default @Nullable Configuration members() {
        return status().configuration();
    }

    /**
     * Changes who belongs to the group (dissertation chapter 4): all steps of the change, or none.
     * Any replica may be asked, also one that is no member yet; the leader makes the change. A node
     * that joins needs its host up, with this group open and hosts of the group among its peers,
     * which needn't know it before; until it is heard, or another change is done, this waits. A
     * learner that was added as a voter becomes one by itself when it has caught up, which may be
     * long after this has completed: {@link #awaitVoter} tells.
     *
     * @return completes with the configuration that the change led to, once that is committed;
     *     fails with {@link NotDone} when the change was refused, which the message gives the
     *     reason of: no leader could be reached, the change is unsafe or changes nothing, the
     *     configuration isn't the expected one, or what it waited for didn't come; fails with
     *     {@link OutcomeUnknown} when the change was begun and its end isn't known
     */
    CompletableFuture<Configuration> changeMembers(MembershipChange change);

    /**
     * Completes once a node is a voter. Whoever adds one to take another's place waits for this
     * before the other is removed or stopped: until it has caught up, a new node is a learner, and
     * counts for no majority.
     *
     * @return completes with the configuration in which the node votes, once this replica knows
     *     that to be committed, or at once; after a change that was asked for here, only with what
     *     that led to, or later ones. Fails with {@link NotDone} when this replica ends. It has no
     *     deadline
     */
    CompletableFuture<Configuration> awaitVoter(NodeId node);

    /**
     * Takes a snapshot of this replica's state and cuts its log, as happens by itself after {@code
     * snapshotBytes} of log. On this replica only.
     *
     * @return completes, once it is durable, with the index up to which it holds everything: what
     *     was applied here by now, or more; fails with {@link NotDone}. It has no deadline
     */
    CompletableFuture<Long> snapshot();

    /**
     * Begins to close this replica, and returns at once: wait for {@link #stopped} before you close
     * what the state machine uses. It takes no more calls. One that leads hands leadership over
     * first. What was accepted goes on until it ends, unless nobody leads; what waits then ends as
     * not done or unknown. What this replica has promised stays durable.
     */
    @Override
    void close();

    /**
     * Completes once the group has been closed here, by {@link #close} or with its host, and
     * nothing of this host calls its state machine any more, nor writes a snapshot of it. Then the
     * application may close a database that the state machine keeps, and the group may be opened
     * again.
     *
     * @return completes at the end, however long that takes; also for a replica that has stopped by
     *     itself or couldn't be opened, which has to be closed, too. Fails with {@link
     *     OutcomeUnknown} when the host is closed and the state machine hangs, so that it may still
     *     be at work
     */
    CompletableFuture<Void> stopped();
}
