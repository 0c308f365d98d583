package dev.lockstep.raft.coordination.client;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Clock;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks what happens to a rejected write after a later one has succeeded. */
@Timeout(60)
class OvertakenWriteTest {
    private static final NotDone REJECTION = new NotDone(NotDone.Reason.NO_LEADER, "rejected");

    private final BlockingQueue<CompletableFuture<Payload>> attempts = new LinkedBlockingQueue<>();
    private final RaftSession session =
            stub(
                    RaftSession.class,
                    (proxy, method, arguments) -> {
                        CompletableFuture<Payload> attempt = new CompletableFuture<>();
                        attempts.add(attempt);
                        return attempt;
                    });
    private final Connection connection =
            new Connection(
                    stub(
                            GroupClient.class,
                            (proxy, method, arguments) ->
                                    method.getName().equals("callTimeout")
                                            ? Duration.ofSeconds(10)
                                            : CompletableFuture.completedFuture(session)),
                    Clock.SYSTEM,
                    null);

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @AfterEach
    void stop() {
        connection.stopLoops();
    }

    private CompletableFuture<Payload> write() {
        return connection.submitAsync(Payload.EMPTY, body -> body);
    }

    private void rejectFirstAndAnswerSecond() throws InterruptedException {
        CompletableFuture<Payload> first = attempts.take();
        CompletableFuture<Payload> second = attempts.take();
        first.completeExceptionally(REJECTION);
        second.complete(Payload.EMPTY);
    }

    @Test
    void failsIfTheLaterWriteIsOfTheSameThread() throws Exception {
        CompletableFuture<Payload> first = write();
        var unused = write();
        rejectFirstAndAnswerSecond();
        assertThat(first.handle((value, failure) -> failure).get()).isSameAs(REJECTION);
        assertThat(attempts).isEmpty();
    }

    @Test
    void writeIsResentIfTheLaterWriteIsFromAnotherThread() throws Exception {
        CompletableFuture<Payload> first = write();
        Thread other =
                new Thread(
                        () -> {
                            var unused = write();
                        });
        other.start();
        other.join();
        rejectFirstAndAnswerSecond();
        assertThat(attempts.poll(30, SECONDS)).isNotNull();
        assertThat(first).isNotDone();
    }
}
