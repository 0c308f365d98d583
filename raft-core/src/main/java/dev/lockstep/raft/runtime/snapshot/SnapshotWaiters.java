package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.admin.Waiter;
import java.util.ArrayList;
import java.util.List;

/** Clients waiting for a snapshot. Confined to the core loop. */
final class SnapshotWaiters {
    private final List<Waiting> waiting = new ArrayList<>();

    private record Waiting(long index, Waiter<Long> waiter) {}

    /** Adds a waiter for a snapshot at or after the index. */
    void add(long index, Waiter<Long> waiter) {
        Waiter.sweep(waiting, Waiting::waiter);
        waiting.add(new Waiting(index, waiter));
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Completes the waiters that a durable snapshot at the index satisfies. */
    void reached(long index) {
        List<Waiting> done = waiting.stream().filter(one -> one.index() <= index).toList();
        waiting.removeAll(done);
        done.forEach(one -> one.waiter().succeed(index));
    }

    void failAll(NotDone cause) {
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(one -> one.waiter().fail(cause));
    }
}
