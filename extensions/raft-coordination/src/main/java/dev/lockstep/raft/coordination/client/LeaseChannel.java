package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.HistoryChanged;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Abandonable;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands that name leases to one history of the group only, because in another the same
 * IDs belong to other clients. Thread-safe.
 *
 * <p>Hosts of earlier versions do not report their history. The commands then use a session, whose
 * random ID a group that was created again does not know.
 */
public final class LeaseChannel {
    private static final Payload NO_OP = LeaseTable.renew(List.of());

    private final GroupClient group;
    private final GroupClient pinned;
    private final @Nullable RaftSession session;
    private volatile boolean ended;

    /** Whether the session has been seen in the history that upgraded hosts report. */
    private volatile boolean sessionInHistory;

    private LeaseChannel(GroupClient group, GroupClient pinned, @Nullable RaftSession session) {
        this.group = group;
        this.pinned = pinned;
        this.session = session;
    }

    public static CompletableFuture<LeaseChannel> open(GroupClient group) {
        GroupClient pinned = HistoryPinning.pin(group);
        CompletableFuture<LeaseChannel> plain =
                CompletableFuture.completedFuture(new LeaseChannel(group, pinned, null));
        if (!(group instanceof HistoryPinning) || group.history().isPresent()) {
            return plain;
        }
        // Only a response shows whether the hosts report their history.
        return pinned.propose(NO_OP)
                .thenCompose(
                        response ->
                                pinned.history().isPresent()
                                        ? plain
                                        : pinned.openSession()
                                                .thenApply(
                                                        open ->
                                                                new LeaseChannel(
                                                                        group, pinned, open)));
    }

    /** Returns a channel of the same history that ends when another client meets a new one. */
    @SuppressWarnings("ReferenceEquality")
    public LeaseChannel seenFrom(GroupClient other) {
        return other == group ? this : new LeaseChannel(other, pinned, null);
    }

    public @Nullable UUID history() {
        return pinned.history().orElse(null);
    }

    /** Returns whether this channel's lease IDs may have another meaning in the group by now. */
    public boolean hasEnded() {
        UUID own = history();
        return ended || (own != null && !own.equals(group.history().orElse(own)));
    }

    /** Returns whether a command cannot reach another history, in which its IDs are not ours. */
    public boolean isTiedToHistory() {
        return !hasEnded() && (session != null || history() != null);
    }

    public void end() {
        ended = true;
    }

    /** Makes one attempt at a command, and returns the body of its response. */
    public CompletableFuture<Payload> propose(Payload command) {
        return body(send(command));
    }

    /**
     * Makes one attempt at a renewal, ahead of the client's other calls unless it needs a session.
     */
    public CompletableFuture<Payload> renew(List<Long> ids) {
        Payload command = LeaseTable.renew(ids);
        if (session == null || sessionInHistory) {
            return body(pinned.proposeUrgent(command));
        }
        boolean hasHistory = history() != null;
        return propose(command)
                .thenApply(
                        response -> {
                            if (hasHistory) {
                                sessionInHistory = true;
                            }
                            return response;
                        });
    }

    /** Makes one attempt, which is not sent once the caller's future is done. */
    public CompletableFuture<Payload> propose(Payload command, CompletableFuture<?> caller) {
        if (caller.isDone()) {
            return CompletableFuture.failedFuture(
                    new NotDone(NotDone.Reason.CLOSED, "the caller abandoned the call"));
        }
        CompletableFuture<Payload> response = send(command);
        Abandonable.link(response, caller);
        return body(response);
    }

    private CompletableFuture<Payload> send(Payload command) {
        return session == null ? pinned.propose(command) : session.propose(command);
    }

    private CompletableFuture<Payload> body(CompletableFuture<Payload> response) {
        CompletableFuture<Payload> body = new CompletableFuture<>();
        Connection.when(
                response.thenApply(Wire::body),
                body::complete,
                failure -> {
                    if (endsChannel(failure)) {
                        ended = true;
                    }
                    body.completeExceptionally(failure);
                });
        return body;
    }

    private static boolean endsChannel(Throwable failure) {
        return failure instanceof HistoryChanged
                || failure instanceof SessionExpired
                || (failure instanceof NotDone notDone
                        && notDone.reason() == NotDone.Reason.SESSION_EXPIRED);
    }

    /** Completes once {@link #hasEnded} accounts for the history that the group has now. */
    CompletableFuture<Void> verify() {
        if (session == null || ended) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.allOf(
                propose(NO_OP)
                        .exceptionallyCompose(
                                failure ->
                                        ended
                                                ? CompletableFuture.completedFuture(Payload.EMPTY)
                                                : CompletableFuture.failedFuture(failure)));
    }

    public void close() {
        if (session != null) {
            session.close();
        }
    }
}
