package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Tracks pending leadership transfers. Confined to the core loop. */
final class PendingTransfers {
    private final TreeMap<Long, Waiter<NodeId>> waiting = new TreeMap<>();
    private long lastId;

    /** The latest transfer that a leader took. The core refuses the later ones. */
    private long lastStartedId;

    long add(Waiter<NodeId> waiter, boolean leads) {
        lastId++;
        lastStartedId = leads ? lastId : lastStartedId;
        waiting.put(lastId, waiter);
        return lastId;
    }

    void aborted(long id, String reason) {
        Waiter<NodeId> waiter = waiting.remove(id);
        if (waiter != null) {
            String text = "leadership was not transferred: " + reason;
            waiter.fail(NotDone.refusedForNow(text));
        }
    }

    /**
     * Fails a transfer that may still succeed: the target was told to campaign, or the leader
     * stepped down.
     */
    void unknown(long id, String reason) {
        Waiter<NodeId> waiter = waiting.remove(id);
        if (waiter != null) {
            String text = "the leadership transfer was not confirmed, but may still complete: ";
            waiter.fail(new OutcomeUnknown(text + reason));
        }
    }

    /**
     * Completes the started transfers. A follower can learn of a leader just before its refusal.
     */
    void succeeded(NodeId leader) {
        Map<Long, Waiter<NodeId>> started = waiting.headMap(lastStartedId, true);
        List<Waiter<NodeId>> all = List.copyOf(started.values());
        started.clear();
        all.forEach(waiter -> waiter.succeed(leader));
    }

    /**
     * Fails all transfers as unknown when the replica stops, since a target may still take over.
     */
    void failAll(NotDone cause) {
        List.copyOf(waiting.keySet()).forEach(id -> unknown(id, cause.getMessage()));
    }
}
