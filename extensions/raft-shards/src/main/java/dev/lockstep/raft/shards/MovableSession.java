package dev.lockstep.raft.shards;

import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.runtime.session.SequenceWindow;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A session that outlives the replica on which it was opened. A remote client's session does so by
 * itself, and is only passed through.
 *
 * <p>It continues under the same ID. In a new session, a command with an unknown outcome could take
 * effect after its successor. Only the first replica sends keep-alives, so the session can expire
 * while idle once that replica has closed. Thread-safe and lock-free.
 */
final class MovableSession implements RaftSession {
    private final RaftSession opened;
    private final Supplier<GroupClient> route;
    private final Consumer<RaftException> onExpiry;

    /** Its numbers are at least those that {@link #opened} has assigned. */
    private final SequenceWindow numbers = new SequenceWindow();

    private final AtomicReference<Place> place;
    private volatile boolean replicaStopped;

    /** Where commands go, and how many are pending there. */
    private record Place(GroupClient client, boolean moved, int pending) {
        Place plus(int commands) {
            return new Place(client, moved, pending + commands);
        }
    }

    /** Creates a session that reports its expiry before the command that has met it. */
    MovableSession(
            RaftSession opened,
            GroupClient client,
            Supplier<GroupClient> route,
            Consumer<RaftException> onExpiry) {
        this.opened = opened;
        this.route = route;
        this.onExpiry = onExpiry;
        place = new AtomicReference<>(new Place(client, false, 0));
    }

    @Override
    public SessionId id() {
        return opened.id();
    }

    @Override
    public CompletableFuture<Payload> propose(Payload command) {
        Place at;
        try {
            at = place.updateAndGet(last -> next(last).plus(1));
        } catch (NotDone e) {
            return ManagedFuture.failed(e);
        }
        long number = numbers.next(Long.MAX_VALUE);
        CompletableFuture<Payload> sent;
        try {
            sent =
                    at.moved()
                            ? at.client()
                                    .proposeOnce(
                                            new SessionCommand(
                                                    id(), number, numbers.lowest(), command))
                            : opened.propose(command);
        } catch (RuntimeException e) { // from an application's wrapper
            sent = ManagedFuture.failed(e);
        }
        // The caller sees a result only once its command is no longer pending.
        CompletableFuture<Payload> result = sent.newIncompleteFuture();
        Abandonable.link(sent, result);
        var unused =
                sent.whenComplete(
                        (response, cause) -> {
                            ended(number, cause);
                            if (cause == null) {
                                result.complete(response);
                            } else {
                                result.completeExceptionally(cause);
                            }
                        });
        return result;
    }

    /** Commands keep their order only on one replica. A wrapper hides which replica it calls. */
    private Place next(Place last) {
        if (last.pending() > 0 || !(replicaStopped || last.client() instanceof RaftGroup)) {
            return last;
        }
        GroupClient current = route.get();
        return new Place(current, last.moved() || !current.equals(last.client()), 0);
    }

    private void ended(long number, @Nullable Throwable cause) {
        RaftException failure = cause == null ? null : RaftException.in(cause);
        NotDone.Reason reason = failure instanceof NotDone notDone ? notDone.reason() : null;
        if (reason == NotDone.Reason.CLOSED || reason == NotDone.Reason.HALTED) {
            replicaStopped = true;
        } else if (reason == NotDone.Reason.SESSION_EXPIRED || failure instanceof SessionExpired) {
            onExpiry.accept(Objects.requireNonNull(failure));
        }
        numbers.remove(number);
        place.updateAndGet(last -> last.plus(-1));
    }

    /** Must be called once no command is pending. */
    @Override
    public void close() {
        opened.close();
    }
}
