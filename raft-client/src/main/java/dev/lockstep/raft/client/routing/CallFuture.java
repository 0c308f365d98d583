package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.spi.Abandonable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** The application's future for a call. It tells the event loop whether anyone still waits. */
class CallFuture<T> extends CompletableFuture<T> implements Abandonable {
    private volatile @Nullable Future<?> wrapper;

    @Override
    public void abandonWith(Future<?> outer) {
        wrapper = outer;
    }

    boolean isAbandoned() {
        Future<?> outer = wrapper;
        if (outer instanceof CallFuture<?> derived) {
            return isDone() || derived.isAbandoned(); // a typed future may be wrapped in turn
        }
        return isDone() || (outer != null && outer.isDone());
    }
}
