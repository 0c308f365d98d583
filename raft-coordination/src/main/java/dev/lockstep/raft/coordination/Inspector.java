package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.inspect.LockInfo;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.inspect.MapInfo;
import dev.lockstep.raft.coordination.inspect.Page;
import dev.lockstep.raft.coordination.state.InspectionFormat;
import dev.lockstep.raft.coordination.state.LeaseTable;
import dev.lockstep.raft.coordination.state.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the locks, leases and maps of a coordination group, and revokes leases. Thread-safe, and
 * needs no closing.
 *
 * <p>Reads are linearizable. A limit is between 1 and 1,000, and a page ends early at about 256
 * KiB. Futures fail like those of {@link GroupClient}, and complete on its threads, which dependent
 * stages must not block. Every call is safe to repeat.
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

    private static <T> Optional<T> first(Page<T> page) {
        return page.items().stream().findFirst();
    }

    private <T> CompletableFuture<T> read(Payload query, Function<Payload, T> decode) {
        CompletableFuture<T> result = new CompletableFuture<>();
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
