package dev.lockstep.raft.coordination.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.Clock;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks the queue of writes in front of a group that does not respond. */
class WriteBacklogTest {
    private final AtomicLong nanos = new AtomicLong();
    private final Connection connection =
            new Connection(
                    stub(GroupClient.class, CompletableFuture::new),
                    stub(Clock.class, nanos::get),
                    null);

    private static <T> T stub(Class<T> type, Supplier<Object> result) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) ->
                                method.getName().equals("callTimeout")
                                        ? Duration.ofSeconds(10)
                                        : result.get()));
    }

    @AfterEach
    void stop() {
        connection.stopLoops();
    }

    /** Returns the last write, once the loop has queued or rejected it. */
    private CompletableFuture<Payload> write(int count) {
        for (int i = 1; i < count; i++) {
            var unused = connection.submit(Payload.EMPTY, body -> body);
        }
        CompletableFuture<Payload> last = connection.submit(Payload.EMPTY, body -> body);
        connection.call(() -> CompletableFuture.completedFuture(true)).join();
        return last;
    }

    @Test
    void burstIsQueuedButALongBacklogRejectsMore() {
        assertThat(write(5000)).isNotDone();
        nanos.addAndGet(connection.timeoutNanos() + 1);
        assertThat(write(1).handle((value, failure) -> failure).getNow(null))
                .isInstanceOf(Overloaded.class);
    }

    @Test
    void shortQueueKeepsAcceptingDuringAnOutage() {
        assertThat(write(5)).isNotDone();
        nanos.addAndGet(connection.timeoutNanos() + 1);
        assertThat(write(1)).isNotDone();
    }
}
