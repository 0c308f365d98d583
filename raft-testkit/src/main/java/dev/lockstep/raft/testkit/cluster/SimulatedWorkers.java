package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs a host in a simulated process, and makes waits for its futures advance virtual time. */
record SimulatedWorkers(Workers process, NodeId node, TestThread thread) implements Workers {
    @Override
    public EventLoop loop(String name) {
        return process.loop(name);
    }

    @Override
    public boolean canStall() {
        return process.canStall();
    }

    @Override
    public boolean await(CompletableFuture<?> future, Duration timeout) {
        return process.await(future, timeout);
    }

    @Override
    public <T> T decorate(Class<T> api, T handle) {
        return SimulatedCalls.of(api, handle, node, thread);
    }

    @Override
    public <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> operation) {
        thread.enter();
        try {
            return thread.waitable(node, true, operation.get(), value -> value);
        } finally {
            thread.leave();
        }
    }
}
