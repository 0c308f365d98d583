package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A semaphore on a permit queue. */
final class QueueSemaphore implements FencedSemaphore {
    private final String queue;
    private final int capacity;
    private final Permits permits;

    QueueSemaphore(String name, int capacity, Permits permits) {
        if (capacity < 1) {
            throw new IllegalArgumentException("a semaphore needs at least 1 permit: " + capacity);
        }
        this.queue = PermitRequest.SEMAPHORE + name;
        this.capacity = capacity;
        this.permits = permits;
    }

    @Override
    public Permit acquire(int count) throws InterruptedException {
        return permits.acquire(request(count), null).orElseThrow();
    }

    @Override
    public Optional<Permit> tryAcquire(int count, Duration timeout) throws InterruptedException {
        return permits.acquire(request(count), Objects.requireNonNull(timeout, "timeout"));
    }

    @Override
    public CompletableFuture<Permit> acquireAsync(int count) {
        return permits.acquireAsync(request(count));
    }

    @Override
    public CompletableFuture<Optional<Permit>> tryAcquireAsync(int count, Duration timeout) {
        return permits.tryAcquireAsync(request(count), timeout);
    }

    @Override
    public int availablePermits() {
        return Math.max(0, capacity - permits.held(queue));
    }

    private PermitRequest request(int count) {
        return new PermitRequest(queue, capacity, count, "");
    }
}
