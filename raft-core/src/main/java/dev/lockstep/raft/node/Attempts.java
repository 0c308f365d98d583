package dev.lockstep.raft.node;

import dev.lockstep.raft.runtime.request.GuardedFuture;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** The attempts that a {@link SessionRenewal} has in flight. Thread-safe and lock-free. */
final class Attempts {
    private final AtomicInteger count = new AtomicInteger();
    private final Queue<CompletableFuture<?>> sent = new ConcurrentLinkedQueue<>();

    /** Not synchronized, because a race only moves a sweep. */
    private int endsSinceSweep;

    int count() {
        return count.get();
    }

    /** Counts an attempt before it is sent. */
    void begin() {
        count.incrementAndGet();
    }

    void sent(CompletableFuture<?> attempt) {
        sent.add(attempt);
    }

    void end() {
        if (++endsSinceSweep > count.decrementAndGet() || count() == 0) {
            endsSinceSweep = 0;
            sent.removeIf(CompletableFuture::isDone);
        }
    }

    /** Returns the calls that have not completed, oldest first. */
    Stream<GuardedFuture.Call> calls() {
        return sent.stream()
                .filter(attempt -> !attempt.isDone())
                .map(GuardedFuture::callOf)
                .filter(Objects::nonNull);
    }
}
