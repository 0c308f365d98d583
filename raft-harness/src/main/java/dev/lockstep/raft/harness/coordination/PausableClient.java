package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.Clock;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Freezes a client as a long garbage collection would: during a pause, each thread that reads the
 * client's clock or calls its group blocks. That includes the thread that sends keep-alives.
 */
final class PausableClient {
    private volatile CompletableFuture<Boolean> resumed = CompletableFuture.completedFuture(true);

    Coordination connect(GroupClient group, Duration leaseTtl) {
        return Coordination.builder()
                .leaseTtl(leaseTtl)
                .clock(gated(Clock.class, Clock.SYSTEM))
                .connect(gated(GroupClient.class, group));
    }

    void pause() {
        resumed = new CompletableFuture<>();
    }

    void resume() {
        resumed.complete(true);
    }

    private <T> T gated(Class<T> api, T target) {
        InvocationHandler handler =
                (proxy, method, args) -> {
                    resumed.join();
                    try {
                        return method.invoke(target, args);
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNullElse(e.getCause(), e);
                    }
                };
        return api.cast(
                Proxy.newProxyInstance(api.getClassLoader(), new Class<?>[] {api}, handler));
    }
}
