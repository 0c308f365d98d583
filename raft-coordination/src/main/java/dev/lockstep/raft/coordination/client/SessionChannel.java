package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.state.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.node.RaftSession;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends commands in a session, which it opens on first use and after an expiry. Confined to the
 * loop.
 */
final class SessionChannel {
    private final Connection connection;
    private @Nullable CompletableFuture<RaftSession> session;

    SessionChannel(Connection connection) {
        this.connection = connection;
    }

    CompletableFuture<Payload> submit(Payload command) {
        BooleanSupplier inTime = connection.retryWindow();
        return Retry.start(
                connection,
                () -> attempt(command),
                failure -> failure instanceof NotDone && inTime.getAsBoolean());
    }

    private CompletableFuture<Payload> attempt(Payload command) {
        if (session == null || session.isCompletedExceptionally()) {
            session = connection.openSession();
        }
        CompletableFuture<RaftSession> used = session;
        CompletableFuture<Payload> result = new CompletableFuture<>();
        Connection.when(
                used.thenCompose(open -> open.propose(command)).thenApply(Wire::body),
                result::complete,
                failure ->
                        connection
                                .loop()
                                .execute(
                                        () -> result.completeExceptionally(failed(used, failure))));
        return result;
    }

    @SuppressWarnings("ReferenceEquality") // a later session must stay open
    private Throwable failed(CompletableFuture<RaftSession> used, Throwable failure) {
        if (used.isCompletedExceptionally() && failure instanceof OutcomeUnknown) {
            return new NotDone(
                    NotDone.Reason.NO_LEADER,
                    "the command was not sent, because no session could be opened: "
                            + failure.getMessage());
        }
        boolean expired =
                failure instanceof SessionExpired
                        || (failure instanceof NotDone notDone
                                && notDone.reason() == NotDone.Reason.SESSION_EXPIRED);
        if (expired && used == session) {
            close();
        }
        return failure;
    }

    void close() {
        if (session != null) {
            CompletableFuture<Void> unused = session.thenAccept(RaftSession::close);
            session = null;
        }
    }
}
