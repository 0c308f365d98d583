package dev.lockstep.raft.shards;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A session that outlives the replica on which it was opened. A remote client's session does so by
 * itself, and is only passed through.
 *
 * <p>It continues under the same ID. In a new session, a command with an unknown outcome could take
 * effect after its successor. Only the first replica sends keep-alives, so the session can expire
 * while idle once that replica has closed.
 */
final class MovableSession implements RaftSession {
    private final RaftSession opened;
    private final Supplier<GroupClient> route;

    /** By sequence number. Completions remove their entries without the lock. */
    private final ConcurrentSkipListMap<Long, CompletableFuture<?>> pending =
            new ConcurrentSkipListMap<>();

    private volatile boolean replicaStopped;
    private GroupClient client;
    private boolean moved;

    /** At least the last number that {@link #opened} has assigned. */
    private long sequence;

    private MovableSession(RaftSession opened, GroupClient client, Supplier<GroupClient> route) {
        this.opened = opened;
        this.client = client;
        this.route = route;
    }

    /** Returns the route's current client, changed so that its sessions follow the route. */
    static GroupClient opener(Supplier<GroupClient> route) {
        GroupClient first = route.get();
        return new ForwardingGroupClient(first) {
            @Override
            protected GroupClient wrap(GroupClient view) {
                return view; // a pinned view must not follow the route
            }

            @Override
            public CompletableFuture<RaftSession> openSession() {
                return first.openSession()
                        .thenApply(opened -> new MovableSession(opened, first, route));
            }
        };
    }

    @Override
    public SessionId id() {
        return opened.id();
    }

    @Override
    public synchronized CompletableFuture<Payload> propose(Payload command) {
        long number = ++sequence;
        long lowest = lowestPending(number);
        // Commands keep their order only on one replica. A wrapper hides which replica it calls.
        if (lowest == number && (replicaStopped || client instanceof RaftGroup)) {
            try {
                GroupClient current = route.get();
                moved |= !current.equals(client);
                client = current;
            } catch (NotDone e) {
                return ManagedFuture.failed(e);
            }
        }
        CompletableFuture<Payload> sent =
                moved
                        ? client.proposeOnce(new SessionCommand(id(), number, lowest, command))
                        : opened.propose(command);
        pending.put(number, sent);
        var unused = sent.whenComplete((result, cause) -> ended(number, cause));
        return sent;
    }

    /**
     * Returns the lowest sequence number without a result. A caller can see a result before its
     * entry is removed.
     */
    private long lowestPending(long otherwise) {
        for (var entry : pending.entrySet()) {
            if (!entry.getValue().isDone()) {
                return entry.getKey();
            }
        }
        return otherwise;
    }

    private void ended(long number, @Nullable Throwable cause) {
        pending.remove(number);
        if (cause != null
                && RaftException.in(cause) instanceof NotDone notDone
                && (notDone.reason() == NotDone.Reason.CLOSED
                        || notDone.reason() == NotDone.Reason.HALTED)) {
            replicaStopped = true;
        }
    }

    @Override
    public synchronized void close() {
        if (moved) {
            var unused =
                    CompletableFuture.allOf(pending.values().toArray(CompletableFuture<?>[]::new))
                            .whenComplete((done, cause) -> opened.close());
        } else {
            opened.close();
        }
    }
}
