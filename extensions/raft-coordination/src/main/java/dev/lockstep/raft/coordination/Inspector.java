package dev.lockstep.raft.coordination;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.inspect.AtomicLongInfo;
import dev.lockstep.raft.coordination.inspect.LatchInfo;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.inspect.LockInfo;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.inspect.MapInfo;
import dev.lockstep.raft.coordination.inspect.Page;
import dev.lockstep.raft.coordination.state.InspectionFormat;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the locks, leases, maps, latches and atomic longs of a coordination group, revokes locks
 * and leases, and deletes latches and atomic longs. Thread-safe, and needs no closing.
 *
 * <p>Reads are linearizable. A limit is between 1 and 1,000, and a page ends early at about 256
 * KiB. Futures fail like those of {@link GroupClient}, and complete on its threads, which dependent
 * stages must not block. Every call is safe to repeat, but a repeated deletion also removes what
 * was set in between.
 */
public final class Inspector {
    private static final Logger AUDIT =
            LoggerFactory.getLogger("dev.lockstep.raft.coordination.audit");

    private final GroupClient group;

    private Inspector(GroupClient group) {
        this.group = group;
    }

    /** Returns an inspector for a local or remote coordination group. */
    public static Inspector of(GroupClient group) {
        return new Inspector(Objects.requireNonNull(group, "group"));
    }

    /**
     * Lists the locks of one kind that are in use, each with up to 20 holders and 20 waiters.
     *
     * @param after the name to start after; empty for the first page
     */
    public CompletableFuture<Page<LockInfo>> locks(LockKind kind, String after, int limit) {
        return read(InspectionFormat.locks(kind, after, limit), InspectionFormat::lockPage);
    }

    /**
     * Returns a lock with up to 1,000 holders and 1,000 waiters, or nothing if it is not in use.
     */
    public CompletableFuture<Optional<LockInfo>> lock(LockKind kind, String name) {
        return read(InspectionFormat.lock(kind, name), InspectionFormat::lockPage)
                .thenApply(Inspector::first);
    }

    /**
     * Lists the leases, oldest first.
     *
     * @param afterId the ID to start after; 0 for the first page
     */
    public CompletableFuture<Page<LeaseInfo>> leases(long afterId, int limit) {
        return read(InspectionFormat.leases(afterId, limit), InspectionFormat::leasePage);
    }

    /**
     * Lists the leases that were granted under a {@link CoordinationPolicy}, oldest first.
     *
     * @param owner the policy's owner name, or the {@code #hash} that {@code RaftHost.resources()}
     *     shows in its place
     * @param afterId the ID to start after; 0 for the first page
     */
    public CompletableFuture<Page<LeaseInfo>> leasesOf(String owner, long afterId, int limit) {
        return read(InspectionFormat.leasesOf(owner, afterId, limit), InspectionFormat::leasePage);
    }

    /** Returns a lease, or nothing if it has ended. */
    public CompletableFuture<Optional<LeaseInfo>> lease(long id) {
        return read(InspectionFormat.lease(id), InspectionFormat::leasePage)
                .thenApply(Inspector::first);
    }

    /**
     * Lists the maps that have keys.
     *
     * @param after the name to start after; empty for the first page
     */
    public CompletableFuture<Page<MapInfo>> maps(String after, int limit) {
        return read(InspectionFormat.maps(after, limit), InspectionFormat::mapPage);
    }

    /**
     * Lists the countdown latches that are not zero.
     *
     * @param prefix the start of the names; empty for all
     * @param after the name to start after; empty for the first page
     */
    public CompletableFuture<Page<LatchInfo>> latches(String prefix, String after, int limit) {
        return read(InspectionFormat.latches(prefix, after, limit), InspectionFormat::latchPage);
    }

    /**
     * Sets a latch to zero, which frees its space. Its waiters return as if it had been counted
     * down.
     *
     * @return a future that completes with whether it was not zero
     */
    public CompletableFuture<Boolean> deleteLatch(String name) {
        Wire.checkName(name);
        return delete(LatchTable.delete(name), before -> LatchTable.State.decode(before).count());
    }

    /**
     * Deletes the page of countdown latches that {@link #latches} lists, each like {@link
     * #deleteLatch}.
     *
     * @return a future that completes with that page. If only a part may be deleted, it fails with
     *     {@link OutcomeUnknown}
     * @throws IllegalArgumentException if the prefix is empty; use {@link #deleteAllLatches}
     */
    public CompletableFuture<Page<LatchInfo>> deleteLatches(
            String prefix, String after, int limit) {
        requirePrefix(prefix, "deleteAllLatches");
        return deleteLatchesPage(prefix, after, limit);
    }

    /**
     * Deletes a page of latches whatever their names, like {@link #deleteLatches}.
     *
     * @since 0.11
     */
    public CompletableFuture<Page<LatchInfo>> deleteAllLatches(String after, int limit) {
        return deleteLatchesPage("", after, limit);
    }

    private CompletableFuture<Page<LatchInfo>> deleteLatchesPage(
            String prefix, String after, int limit) {
        return toDelete("latches", latches(prefix, after, limit))
                .thenCompose(page -> deleteAll(page, each -> deleteLatch(each.name())));
    }

    /**
     * Lists the atomic longs that are not zero.
     *
     * @param prefix the start of the names; empty for all
     * @param after the name to start after; empty for the first page
     */
    public CompletableFuture<Page<AtomicLongInfo>> atomicLongs(
            String prefix, String after, int limit) {
        return read(
                InspectionFormat.atomicLongs(prefix, after, limit),
                InspectionFormat::atomicLongPage);
    }

    /**
     * Sets an atomic long to zero, which frees its space.
     *
     * @return a future that completes with whether it was not zero
     */
    public CompletableFuture<Boolean> deleteAtomicLong(String name) {
        Wire.checkName(name);
        return delete(CounterTable.set(name, 0), Payload::asLong);
    }

    /**
     * Deletes the page of atomic longs that {@link #atomicLongs} lists, each like {@link
     * #deleteAtomicLong}.
     *
     * @return a future that completes with that page. If only a part may be deleted, it fails with
     *     {@link OutcomeUnknown}
     * @throws IllegalArgumentException if the prefix is empty; use {@link #deleteAllAtomicLongs}
     */
    public CompletableFuture<Page<AtomicLongInfo>> deleteAtomicLongs(
            String prefix, String after, int limit) {
        requirePrefix(prefix, "deleteAllAtomicLongs");
        return deleteAtomicLongsPage(prefix, after, limit);
    }

    /**
     * Deletes a page of atomic longs whatever their names, like {@link #deleteAtomicLongs}.
     *
     * @since 0.11
     */
    public CompletableFuture<Page<AtomicLongInfo>> deleteAllAtomicLongs(String after, int limit) {
        return deleteAtomicLongsPage("", after, limit);
    }

    private CompletableFuture<Page<AtomicLongInfo>> deleteAtomicLongsPage(
            String prefix, String after, int limit) {
        return toDelete("atomic longs", atomicLongs(prefix, after, limit))
                .thenCompose(page -> deleteAll(page, each -> deleteAtomicLong(each.name())));
    }

    private static void requirePrefix(String prefix, String alternative) {
        if (prefix.isEmpty()) {
            throw new IllegalArgumentException(
                    "the prefix is empty, so nothing was deleted; to delete all, use "
                            + alternative);
        }
    }

    /**
     * Tells one holder's client to give up a lock, a leadership or permits. That client reports the
     * loss and releases, and keeps its lease and its other locks. A client that is cut off does so
     * when it returns, unless its lease expires first.
     *
     * @param token the holder's fencing token, so that a later holder is never affected
     * @return a future that completes, once the request is committed, with whether the token held
     *     the lock. {@link #lock} shows when it has passed on
     */
    public CompletableFuture<Boolean> revokeLock(LockKind kind, String name, long token) {
        if (token <= 0) {
            throw new IllegalArgumentException("a fencing token must be positive: " + token);
        }
        GroupClient pinned = HistoryPinning.pin(group); // another history repeats lease IDs
        CompletableFuture<Optional<LockInfo>> found = of(pinned).lock(kind, name);
        AUDIT.info(
                "This process requests the revocation of {} {} with token {} in group {}",
                kind,
                LogText.escape(name),
                token,
                group.id());
        return found.thenCompose(
                lock ->
                        lock.isEmpty()
                                ? CompletableFuture.completedFuture(false)
                                : new LockRevocation(pinned, token).revoke(lock.get()));
    }

    /**
     * Makes the group refuse a lease's keep-alives. A connected holder learns of the loss within a
     * fifth of the TTL. Its locks pass on, and its keys are deleted, only when the TTL has run out,
     * so two clients never believe that they hold the same lock.
     *
     * @return a future that completes, once keep-alives are refused, with whether the lease exists.
     *     It fails with {@link NotDone} ({@code REFUSED}) until all members support this command
     */
    public CompletableFuture<Boolean> revokeLease(long id) {
        AUDIT.info("This process requests the revocation of lease {} in group {}", id, group.id());
        return group.propose(InspectionFormat.revoke(id))
                .thenApply(response -> Wire.body(response).asLong() != 0);
    }

    /**
     * Ends a lease at once. Its holder believes in its locks until its next keep-alive, or for up
     * to the TTL if it is cut off, while they may already have a new holder. Only fencing tokens
     * protect a resource in that time, so prefer {@link #revokeLease} unless the holder is dead.
     *
     * @return a future that completes with whether the lease existed
     */
    public CompletableFuture<Boolean> forceRevokeLease(long id) {
        AUDIT.info(
                "This process requests the immediate end of lease {} in group {}", id, group.id());
        return lease(id)
                .thenCompose(
                        lease ->
                                lease.isEmpty()
                                        ? CompletableFuture.completedFuture(false)
                                        : group.propose(LeaseTable.revoke(List.of(id)))
                                                .thenApply(Wire::body)
                                                .thenCompose(body -> confirmEnded(id)));
    }

    /** The group skips the leases of others for a restricted client, without saying so. */
    private CompletableFuture<Boolean> confirmEnded(long id) {
        return lease(id)
                .handle(
                        (lease, failure) -> {
                            if (failure != null) {
                                throw new OutcomeUnknown(
                                        "the end of lease "
                                                + id
                                                + " could not be confirmed ("
                                                + failure.getMessage()
                                                + "); revoke it again");
                            }
                            if (lease.isPresent()) {
                                throw new NotDone(
                                        NotDone.Reason.REFUSED,
                                        "this client is not authorized to revoke lease "
                                                + id
                                                + " of another owner; nothing was done. Check its access policy");
                            }
                            return true;
                        });
    }

    private CompletableFuture<Boolean> delete(Payload command, ToLongFunction<Payload> previous) {
        return group.propose(command)
                .thenApply(response -> previous.applyAsLong(Wire.body(response)) != 0);
    }

    /** The host sees only a read, so its refusal does not mention the deletion. */
    private static <T> CompletableFuture<T> toDelete(String kind, CompletableFuture<T> listing) {
        return listing.exceptionallyCompose(
                failure ->
                        CompletableFuture.failedFuture(
                                RaftException.in(failure) instanceof NotDone refusal
                                                && refusal.reason() == NotDone.Reason.REFUSED
                                        ? new NotDone(
                                                NotDone.Reason.REFUSED,
                                                "no "
                                                        + kind
                                                        + " were deleted. A deletion lists them first, and a client"
                                                        + " with a policy needs use for the prefix."
                                                        + " The listing was refused: "
                                                        + refusal.getMessage())
                                        : failure));
    }

    private static <T> CompletableFuture<Page<T>> deleteAll(
            Page<T> page, Function<T, CompletableFuture<Boolean>> delete) {
        List<CompletableFuture<Boolean>> calls = page.items().stream().map(delete).toList();
        CompletableFuture<Page<T>> result = new ManagedFuture<>();
        Connection.when(
                CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)),
                done -> result.complete(page),
                failure ->
                        result.completeExceptionally(
                                calls.stream().allMatch(Inspector::wasNotDone)
                                        ? failure
                                        : new OutcomeUnknown(
                                                "only a part of the page may have been deleted ("
                                                        + failure.getMessage()
                                                        + "); delete it again")));
        return result;
    }

    private static boolean wasNotDone(CompletableFuture<?> ended) {
        return ended.handle(
                        (value, failure) ->
                                failure != null && RaftException.in(failure) instanceof NotDone)
                .join();
    }

    private static <T> Optional<T> first(Page<T> page) {
        return page.items().stream().findFirst();
    }

    private <T> CompletableFuture<T> read(Payload query, Function<Payload, T> decode) {
        CompletableFuture<T> result = new ManagedFuture<>();
        Connection.when(
                group.read(query).thenApply(decode),
                result::complete,
                failure -> result.completeExceptionally(explain(failure)));
        return result;
    }

    /** The queries are checked before they are sent, so only another state machine fails them. */
    private Throwable explain(Throwable failure) {
        if (failure instanceof IllegalArgumentException
                || (failure instanceof NotDone notDone
                        && notDone.reason() == NotDone.Reason.QUERY_FAILED)) {
            return new NotDone(
                    NotDone.Reason.REFUSED,
                    "group "
                            + group.id()
                            + " cannot be inspected ("
                            + failure.getMessage()
                            + "); upgrade its members, or check that it is a coordination group");
        }
        return failure;
    }
}
