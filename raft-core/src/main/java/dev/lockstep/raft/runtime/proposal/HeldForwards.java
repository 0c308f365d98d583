package dev.lockstep.raft.runtime.proposal;

import static java.util.Objects.requireNonNull;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Queues the forwarded proposals that a leader has not appended yet. A follower resends a session's
 * command while it has no reply; such a retry shares the place of the first attempt. Confined to
 * the core loop.
 */
final class HeldForwards {
    /** The heap that a held message needs beyond its weight. */
    private static final int EXTRA_HEAP_BYTES = 192;

    private final ProposalMemory memory;

    // Both are null while nothing is held, to keep idle groups small.
    private @Nullable ArrayDeque<Held> queue;
    private @Nullable Map<Key, Held> retryable;

    private long bytes;

    /** A proposal. Its {@code after} is the lowest that any of its attempts has named. */
    static final class Held {
        final ReplicaId from;
        final ForwardProposal message;
        final long deadlineNanos;
        final ReplyCompletion reply;
        final List<ReplyCompletion> retries;
        long after;

        private Held(
                ReplicaId from,
                ForwardProposal message,
                long deadlineNanos,
                ReplyCompletion reply) {
            this.from = from;
            this.message = message;
            this.deadlineNanos = deadlineNanos;
            this.reply = reply;
            this.retries = message.kind() == EntryKind.COMMAND ? List.of() : new ArrayList<>();
            this.after = message.after();
        }
    }

    private record Key(ReplicaId from, EntryKind kind, Payload payload, long position) {}

    HeldForwards(ProposalMemory memory) {
        this.memory = memory;
    }

    void add(ReplicaId from, ForwardProposal message, long deadlineNanos, ReplyCompletion reply) {
        if (queue == null || retryable == null) {
            queue = new ArrayDeque<>();
            retryable = new HashMap<>();
        }
        boolean inSession = message.kind() != EntryKind.COMMAND;
        Held held = new Held(from, message, deadlineNanos, reply);
        Held first = inSession ? retryable.putIfAbsent(keyOf(held), held) : null;
        if (first == null) {
            queue.addLast(held);
            bytes += weightOf(held);
            memory.held().set(heapBytes());
        } else {
            first.retries.add(reply);
            first.after = Math.min(first.after, message.after());
        }
    }

    Held removeFirst() {
        return removed(requireNonNull(queue).removeFirst());
    }

    Held removeLast() {
        return removed(requireNonNull(queue).removeLast());
    }

    private Held removed(Held held) {
        bytes -= weightOf(held);
        memory.held().set(heapBytes());
        if (held.message.kind() != EntryKind.COMMAND) {
            requireNonNull(retryable).remove(keyOf(held));
        }
        if (size() == 0) {
            queue = null;
            retryable = null;
        }
        return held;
    }

    Held first() {
        return requireNonNull(queue).getFirst();
    }

    /** Adds the first proposals to a batch, until it is full. */
    void fill(TrialDecoding.Batch batch) {
        for (Held each : requireNonNull(queue)) {
            if (!batch.add(each.message.kind(), each.message.payload())) {
                return;
            }
        }
    }

    EntryKind firstKind() {
        return requireNonNull(queue).getFirst().message.kind();
    }

    /** Returns the first proposal's deadline, or {@code Long.MAX_VALUE}. */
    long firstDeadlineNanos() {
        return queue == null ? Long.MAX_VALUE : queue.getFirst().deadlineNanos;
    }

    /** Returns the last proposal's deadline, or {@code Long.MIN_VALUE}. */
    long lastDeadlineNanos() {
        return queue == null ? Long.MIN_VALUE : queue.getLast().deadlineNanos;
    }

    int size() {
        return queue == null ? 0 : queue.size();
    }

    long bytes() {
        return bytes;
    }

    long heapBytes() {
        return bytes + (long) size() * EXTRA_HEAP_BYTES;
    }

    private static Key keyOf(Held held) {
        return new Key(
                held.from, held.message.kind(), held.message.payload(), held.message.position());
    }

    private static long weightOf(Held held) {
        return (long) Entry.OVERHEAD_BYTES + held.message.payload().size();
    }
}
