package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.coordination.client.callback.CallbackSource.Kind;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the oldest task whose source is idle and whose kind has a thread left. Not thread-safe.
 */
final class CallbackQueue {
    /**
     * A queued callback.
     *
     * @param readyNanos when it began to wait for other sources, rather than for its own
     * @param earlierWaitNanos the wait of the task whose work it continues
     */
    record Task(
            long order,
            CallbackSource source,
            Runnable action,
            long readyNanos,
            long earlierWaitNanos) {}

    private static final class Share {
        final Queue<Task> ready = new ArrayDeque<>();
        int freeThreads;
    }

    private final Map<Kind, Share> shares = new EnumMap<>(Kind.class);

    /** The later tasks of each source that has one ready or running. */
    private final Map<CallbackSource, Queue<Task>> later = new HashMap<>();

    private long submitted;

    /** The sum of the supervisor's ticks. */
    private long nowNanos;

    CallbackQueue(int threadsPerKind) {
        share(Kind.LISTENER).freeThreads = threadsPerKind;
        share(Kind.FUTURE).freeThreads = threadsPerKind;
        // A leader without a thread would keep its job from running anywhere.
        share(Kind.LEADERSHIP).freeThreads = Integer.MAX_VALUE;
    }

    private Share share(Kind kind) {
        return shares.computeIfAbsent(kind, unused -> new Share());
    }

    void tick(long nanos) {
        nowNanos += nanos;
    }

    long waitedNanos(Task task) {
        return nowNanos - task.readyNanos() + task.earlierWaitNanos();
    }

    void add(CallbackSource source, Runnable action, long earlierWaitNanos) {
        Task task = new Task(submitted++, source, action, nowNanos, earlierWaitNanos);
        Queue<Task> waiting = later.putIfAbsent(source, new ArrayDeque<>(0));
        (waiting != null ? waiting : share(source.kind).ready).add(task);
    }

    @Nullable Task peek() {
        Task oldest = null;
        for (Share share : shares.values()) {
            Task first = share.freeThreads > 0 ? share.ready.peek() : null;
            if (first != null && (oldest == null || first.order() < oldest.order())) {
                oldest = first;
            }
        }
        return oldest;
    }

    /** Returns the oldest task that completes a matching future, if that kind has a thread left. */
    @Nullable Task peekFuture(Predicate<CallbackSource> matches) {
        if (!isFull(Kind.FUTURE)) {
            for (Task task : share(Kind.FUTURE).ready) {
                if (matches.test(task.source())) {
                    return task;
                }
            }
        }
        return null;
    }

    void start(Task task) {
        Share share = share(task.source().kind);
        share.ready.remove(task);
        share.freeThreads--;
    }

    void finish(CallbackSource source) {
        Share share = share(source.kind);
        share.freeThreads++;
        Task next = Objects.requireNonNull(later.get(source)).poll();
        if (next == null) {
            later.remove(source);
        } else {
            share.ready.add(
                    new Task(
                            next.order(),
                            source,
                            next.action(),
                            nowNanos,
                            next.earlierWaitNanos()));
        }
    }

    boolean isFull(Kind kind) {
        return share(kind).freeThreads == 0;
    }
}
