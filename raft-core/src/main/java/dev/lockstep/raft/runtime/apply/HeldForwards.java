package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.log.GroupAccount;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Queues the forwarded proposals that a leader has not appended yet. A follower resends a session's
 * command while it has no reply; such a retry shares the place of the first attempt. Confined to
 * the core loop.
 */
final class HeldForwards {
    /** The heap that a held message needs beyond its weight. */
    private static final int EXTRA_HEAP_BYTES = 192;

    private final GroupAccount account;
    private final ArrayDeque<Held> queue = new ArrayDeque<>(1);
    private final Map<Key, Held> retryable = new HashMap<>();
    private long bytes;

    /** A proposal. Its {@code after} is the lowest that any of its attempts has named. */
    static final class Held {
        final ReplicaId from;
        final ForwardProposal message;
        final long deadlineNanos;
        final List<Long> retryIds;
        long after;

        private Held(
                ReplicaId from, ForwardProposal message, long deadlineNanos, List<Long> retryIds) {
            this.from = from;
            this.message = message;
            this.deadlineNanos = deadlineNanos;
            this.retryIds = retryIds;
            this.after = message.after();
        }
    }

    private record Key(ReplicaId from, EntryKind kind, Payload payload, long position) {}

    HeldForwards(GroupAccount account) {
        this.account = account;
    }

    void add(ReplicaId from, ForwardProposal message, long deadlineNanos) {
        boolean inSession = message.kind() != EntryKind.COMMAND;
        Held held =
                new Held(from, message, deadlineNanos, inSession ? new ArrayList<>() : List.of());
        Held first = inSession ? retryable.putIfAbsent(keyOf(held), held) : null;
        if (first == null) {
            queue.addLast(held);
            bytes += weightOf(held);
            account.set(heapBytes());
        } else {
            first.retryIds.add(message.id());
            first.after = Math.min(first.after, message.after());
        }
    }

    Held removeFirst() {
        return removed(queue.removeFirst());
    }

    Held removeLast() {
        return removed(queue.removeLast());
    }

    private Held removed(Held held) {
        bytes -= weightOf(held);
        account.set(heapBytes());
        if (held.message.kind() != EntryKind.COMMAND) {
            retryable.remove(keyOf(held));
        }
        return held;
    }

    EntryKind firstKind() {
        return queue.getFirst().message.kind();
    }

    /** Returns the first proposal's deadline, or {@code Long.MAX_VALUE}. */
    long firstDeadlineNanos() {
        return queue.isEmpty() ? Long.MAX_VALUE : queue.getFirst().deadlineNanos;
    }

    /** Returns the last proposal's deadline, or {@code Long.MIN_VALUE}. */
    long lastDeadlineNanos() {
        return queue.isEmpty() ? Long.MIN_VALUE : queue.getLast().deadlineNanos;
    }

    int size() {
        return queue.size();
    }

    long bytes() {
        return bytes;
    }

    long heapBytes() {
        return bytes + (long) queue.size() * EXTRA_HEAP_BYTES;
    }

    private static Key keyOf(Held held) {
        return new Key(
                held.from, held.message.kind(), held.message.payload(), held.message.position());
    }

    private static long weightOf(Held held) {
        return (long) Entry.OVERHEAD_BYTES + held.message.payload().size();
    }
}
