package dev.lockstep.raft.coordination.simulation;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Permit;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Presents the three queue-based primitives through one interface. */
enum Primitive {
    LOCK(1),
    ELECTION(1),
    SEMAPHORE(3);

    static final String NAME = "shared";

    final int capacity;

    Primitive(int capacity) {
        this.capacity = capacity;
    }

    CompletableFuture<Permit> acquire(SimulatedClient client, int count) {
        Coordination coordination = client.coordination();
        return switch (this) {
            case LOCK -> coordination.lock(NAME).acquireAsync();
            case ELECTION -> coordination.election(NAME).campaign(client.process.name());
            case SEMAPHORE -> coordination.semaphore(NAME, capacity).acquireAsync(count);
        };
    }

    Optional<Permit> tryAcquire(SimulatedClient client, int count, Duration timeout)
            throws InterruptedException {
        return switch (this) {
            case LOCK -> client.coordination().lock(NAME).tryAcquire(timeout);
            case ELECTION -> acquireOrCancel(client, count, timeout);
            case SEMAPHORE ->
                    client.coordination().semaphore(NAME, capacity).tryAcquire(count, timeout);
        };
    }

    Optional<Permit> acquireOrCancel(SimulatedClient client, int count, Duration timeout) {
        CompletableFuture<Permit> pending = acquire(client, count);
        client.join(
                CompletableFuture.anyOf(
                        pending, SimulatedThread.current().timer(timeout.toNanos())));
        return pending.cancel(false) ? Optional.empty() : Optional.of(pending.join());
    }

    boolean isFree(SimulatedClient client) {
        Coordination coordination = client.coordination();
        return switch (this) {
            case LOCK -> !coordination.lock(NAME).isLocked();
            case ELECTION -> coordination.election(NAME).leader().isEmpty();
            case SEMAPHORE -> coordination.semaphore(NAME, capacity).availablePermits() == capacity;
        };
    }
}
