package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.runtime.request.CallResources;
import dev.lockstep.raft.runtime.subscription.SubscriberThreads;
import dev.lockstep.raft.spi.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Stands in for the resources of an application's own {@link GroupClient}, which lends none. */
final class OwnResources implements CallResources {
    /** As much as a remote client holds of pending requests. */
    private static final long MAX_BYTES = Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 8);

    private static final long OVERHEAD_BYTES = 256;

    private final AtomicLong bytes = new AtomicLong();

    /** Returns the resources of a group, or of the group that it wraps. */
    static CallResources of(GroupClient group) {
        if (group instanceof ForwardingGroupClient wrapper) {
            return of(ForwardingGroupClient.delegateOf(wrapper));
        }
        return group instanceof CallResources lent ? lent : new OwnResources();
    }

    @Override
    public long nanoTime() {
        return Clock.SYSTEM.nanoTime();
    }

    @Override
    public Runnable runAfter(long delayNanos, Runnable task) {
        // Unlike a delayed executor, this drops its timer when the future completes.
        CompletableFuture<Boolean> due = new CompletableFuture<>();
        var unused =
                due.completeOnTimeout(true, delayNanos, TimeUnit.NANOSECONDS)
                        .thenRunAsync(task, SubscriberThreads.SHARED);
        return () -> due.cancel(false);
    }

    @Override
    public Object orderScope() {
        return this;
    }

    @Override
    public @Nullable NotDone admit(int payloadBytes) {
        if (bytes.get() >= MAX_BYTES) {
            return new Overloaded(
                    (MAX_BYTES >> 20) + " MiB of commands wait in this session; nothing was done",
                    Duration.ofMillis(100));
        }
        readmit(payloadBytes);
        return null;
    }

    @Override
    public void readmit(int payloadBytes) {
        bytes.addAndGet(OVERHEAD_BYTES + payloadBytes);
    }

    @Override
    public void release(int payloadBytes) {
        bytes.addAndGet(-OVERHEAD_BYTES - payloadBytes);
    }

    @Override
    public void execute(Runnable callback) {
        callback.run();
    }
}
