package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The application state that a group replicates. Lockstep rebuilds it after a restart from the
 * latest snapshot and the log. To persist the state yourself, for example in an embedded database,
 * implement {@link DurableStateMachine}. A wrapper around another state machine must forward every
 * method, as {@link ForwardingStateMachine} does.
 *
 * <h2>Determinism</h2>
 *
 * <p>Every replica applies the same commands in the same order, so {@link #apply} must depend only
 * on the state and the command. Do not use a clock (use {@link Command#timestampMillis}), random
 * numbers, or I/O whose result can vary.
 *
 * <h2>Threads</h2>
 *
 * <p>An instance belongs to one replica. Its methods are called by one thread at a time, and each
 * call happens-before the next, so they need no locking. The thread can change between calls.
 *
 * <p>The exceptions are {@link #validateProposal}, {@link #validateScheduledPayload}, {@link
 * #isEssential}, {@link #isUpkeep} and {@link #quotas}, which run on any thread, concurrently with
 * {@link #apply}. So do the objects that {@link #snapshot}, {@link #prepareQuery} and a {@link
 * StateHasher} return. To run slow queries on other threads, implement {@link #prepareQuery}.
 *
 * <h2>Failures</h2>
 *
 * <p>An exception from {@link #apply} halts the replica, because skipping the command would make
 * replicas diverge. If the command itself is the cause, every replica halts, and halts again after
 * each restart until the code is fixed. <b>Refuse invalid commands in the response or in {@link
 * #validateProposal}, never by throwing from {@code apply}.</b>
 */
public interface StateMachine {
    /**
     * Applies a committed command.
     *
     * @param command the command with its log position and timestamp
     * @return the response for the proposer; {@link Payload#EMPTY} if there is nothing to return
     */
    Payload apply(Command command);

    /**
     * Applies a committed command that may publish events. Lockstep calls this method. The default
     * calls {@link #apply(Command)}. To publish, implement {@link PublishingStateMachine}.
     *
     * @param events receives the command's events, which must be deterministic like the response
     * @return the response for the proposer
     */
    default Payload apply(Command command, EventSink events) {
        return apply(command);
    }

    /**
     * Checks a command before it enters the log. If this method throws, the proposal fails with
     * {@code NotDone} ({@code REFUSED}). The default accepts every command.
     *
     * <p>The host that receives the proposal calls it, or the leader if that host is a witness.
     * <b>It runs on any thread, concurrently with all other methods, so it must not use the
     * state.</b> It must be fast and must not block. A {@code NotDone} with the reason {@code
     * BEHIND} keeps that reason, so that remote clients try again.
     *
     * @param command the payload that {@link #apply} would receive
     */
    default void validateProposal(Payload command) {}

    /**
     * Checks a command from {@link #nextScheduledPayload} before it enters the log. If this method
     * throws, the command is retried, and later timers wait. The default calls {@link
     * #validateProposal}, whose rules apply; override it to accept a command that clients must not
     * send.
     */
    default void validateScheduledPayload(Payload command) {
        validateProposal(command);
    }

    /**
     * Returns the schema of the commands that this release can decode, or {@code null} (the
     * default) if there is none. With a schema, a command that another member cannot decode fails
     * with {@code HeldBack}. Called once, on any thread, when the group is opened.
     */
    default @Nullable CommandSchema commandSchema() {
        return null;
    }

    /**
     * Returns whether a command should be accepted although the host is overloaded, such as the
     * renewal of a lease. Such commands have a small allowance of their own, and fail with {@code
     * Overloaded} beyond it. The default is false.
     *
     * <p>It is called only for commands of at most 1 KiB that are urgent or would otherwise be
     * refused. <b>It runs on any thread, so it must not use the state.</b> An exception counts as
     * false.
     *
     * @param command the payload that {@link #apply} would receive
     */
    default boolean isEssential(Payload command) {
        return false;
    }

    /**
     * Returns whether a command is upkeep that the application proposes by itself and that stores
     * nothing worth keeping, such as a clock tick. A group that has had only such commands counts
     * as empty: if it meets another group of its name that has data, it halts and the other
     * continues. The default is false.
     *
     * <p>It is called only until the group has had another command. <b>It runs on any thread, so it
     * must not use the state.</b> It must be fast and must not block. An exception counts as false.
     *
     * @param command the payload that {@link #apply} would receive
     */
    default boolean isUpkeep(Payload command) {
        return false;
    }

    /**
     * Returns the limits that this machine enforces on its own state, by name, for the host's
     * status and metrics. The default is none. <b>It runs on any thread, so it must be thread-safe
     * and not block.</b> An exception counts as no limits.
     */
    default Map<String, QuotaUse> quotas() {
        return Map.of();
    }

    /**
     * Returns a hash of the state for divergence detection, or an empty value (the default) if
     * there is none. Called on the apply thread when a replica opens or closes, soon after a write
     * unless it is slow, and every {@code compareStateEvery} entries. A replica whose hash differs
     * from a majority's halts, so a release that computes the hash differently must raise {@link
     * #stateHashVersion}. An exception halts the replica at those entries. At other times, it is
     * only logged.
     *
     * <p>Replicas that have applied the same commands must return the same hash. It must not depend
     * on hash table iteration order, object identity, or anything else that varies between
     * processes.
     */
    default OptionalLong stateHash() {
        return OptionalLong.empty();
    }

    /**
     * Returns the version of the way in which {@link #stateHash} is computed, or an empty value
     * (the default), which counts as 0. Only replicas with the same version are compared. Raise it
     * in a release that gives the same state another hash, for example by covering a new field. The
     * version must be constant.
     *
     * <p><b>Never raise it because a command's effect or a stored encoding changes.</b> Replicas
     * would differ unnoticed. Let a command enable such a change, as "Changing an effect or an
     * encoding" in the manual's page on upgrading describes.
     */
    default OptionalLong stateHashVersion() {
        return OptionalLong.empty();
    }

    /**
     * Returns the hasher of a state that is too large for {@link #stateHash}, or {@code null} (the
     * default) if there is none. Called once, on any thread, when the group is opened.
     */
    default @Nullable StateHasher stateHasher() {
        return null;
    }

    /**
     * Returns the earliest deadline in the state and the command to run then, or {@code null} (the
     * default) if there is none. The answer must depend only on the state, and this method must not
     * change it.
     *
     * <p>The leader calls it on the apply thread as the state changes, and proposes the command
     * once log time has reached the deadline, also during overload. The command's timestamp is
     * never before the deadline. <b>The command must remove or move the deadline, and do nothing if
     * it finds nothing due</b>, because another command can come first, and it may rarely run
     * twice. One is in flight at a time, so let it handle many deadlines.
     *
     * <p>A follower calls it only when its leader asks, as it may during a deploy.
     *
     * <p>No timer runs while this method throws. That is logged, and reported like an overdue
     * timer.
     */
    default @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        return null;
    }

    /**
     * Returns a command that enables this release's new behavior, or {@code null} (the default) if
     * the state has it already. The leader proposes it as soon as it is no longer held back, and
     * again until this method returns {@code null}. That ends rollback. Called on the apply thread.
     *
     * <p>The previous release must be unable to decode the command, so this needs a {@link
     * #commandSchema}. The command may run twice.
     *
     * @since 0.12
     */
    default @Nullable Payload enablingPayload() {
        return null;
    }

    /**
     * Evaluates a query without modifying the state. An exception fails only this read.
     *
     * @param query the payload passed to {@code RaftGroup.read}
     * @return the response
     */
    Payload query(Payload query);

    /**
     * Captures the state that a query needs, so that the query can run on another thread while
     * commands and other queries continue. No commands are applied during this call, so return
     * quickly with a copy or an immutable version, as in {@link #snapshot}. The read takes effect
     * at this call and keeps the guarantees of its level. An exception fails only this read.
     *
     * <p>The result must equal what {@link #query} would return now. A read that has to wait for a
     * thread may be prepared more than once.
     *
     * @param query the payload passed to {@code RaftGroup.read}
     * @return the remaining work, which Lockstep runs and closes, or {@code null} (the default) to
     *     call {@link #query} instead, which is faster for a cheap query
     */
    default @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        return null;
    }

    /**
     * Captures the current state so that the log up to this point can be discarded (§5.1 of the
     * Raft dissertation). No commands are applied during this call, so return quickly with a copy
     * or an immutable version. Leave serialization to the returned source, which runs on another
     * thread. For state kept in files, use {@link FileSnapshot}.
     *
     * <p>If this method throws, the listener is notified, the log keeps growing, and the snapshot
     * is retried later.
     *
     * @return the captured state, which Lockstep writes and closes
     */
    SnapshotSource snapshot();

    /**
     * Replaces the entire state with a {@link #snapshot} taken on this replica or another. Called
     * when the replica is opened, when it joins a group that has one, and when it lags so far that
     * the entries it needs have been discarded.
     *
     * <p>An exception halts the replica, because its state is then unknown.
     *
     * <p>Closing the replica cancels the restore: the stream fails, and an election timeout later
     * the thread is interrupted. The snapshot is restored again at the next open.
     *
     * @param in exactly the bytes that {@link SnapshotSource#writeTo} wrote, verified by checksum
     * @throws IOException if reading fails
     */
    void restore(DataInputStream in) throws IOException;
}
