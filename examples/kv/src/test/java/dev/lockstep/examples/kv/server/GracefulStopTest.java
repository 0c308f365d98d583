package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GracefulStopTest {
    private TestServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        server = new TestServer();
        client = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    /** Returns once the stop has reached the connections, which an idle client sees as the end. */
    private CompletableFuture<Void> beginStop() throws IOException {
        try (RespClient idle = server.connect()) {
            idle.call("PING");
            CompletableFuture<Thread> closer = new CompletableFuture<>();
            CompletableFuture<Void> stopped =
                    CompletableFuture.runAsync(
                            () -> {
                                closer.complete(Thread.currentThread());
                                server.close();
                            });
            assertThatThrownBy(idle::receive).isInstanceOf(EOFException.class);
            // The server notifies its connections one by one, and then waits for them to end.
            Thread thread = closer.join();
            await().pollInterval(Duration.ofMillis(1))
                    .until(
                            () ->
                                    stopped.isDone()
                                            || thread.getState() == Thread.State.TIMED_WAITING);
            return stopped;
        }
    }

    private void holdOneWrite() throws IOException {
        server.group.hold();
        client.send("INCR", "n");
        client.flush();
        await().pollInterval(Duration.ofMillis(5)).until(server.group::isHoldingSome);
    }

    private List<Reply> receiveUntilClosed() throws IOException {
        List<Reply> replies = new ArrayList<>();
        try {
            while (true) {
                replies.add(client.receive());
            }
        } catch (EOFException closed) {
            return replies;
        }
    }

    @Test
    void runningAndQueuedWritesAreAnswered() throws IOException {
        client.send("INCR", "n");
        client.send("WAIT", "0", "0"); // ends the batch, so the next write is queued
        holdOneWrite();
        var unused = beginStop();
        server.group.release();

        assertThat(receiveUntilClosed()).containsExactly(Reply.of(1), Reply.of(0), Reply.of(2));
    }

    @Test
    void openTransactionMayFinish() throws IOException {
        client.call("WATCH", "n");
        var unused = beginStop();
        client.call("MULTI");
        client.call("INCR", "n");
        client.send("EXEC");
        client.send("INCR", "n");
        int entries = server.group.log().size();

        assertThat(receiveUntilClosed()).hasSize(1);
        assertThat(server.group.log()).hasSize(entries + 1);
    }

    @Test
    void inputAfterTheStopDoesNotResetTheConnection() throws IOException {
        holdOneWrite();
        var unused = beginStop();
        server.group.release();
        for (int i = 0; i < 32; i++) { // more than the socket buffers hold
            client.send("SET", "k", "v".repeat(1 << 20));
        }

        assertThat(receiveUntilClosed())
                .startsWith(Reply.of(1))
                .hasSameSizeAs(server.group.log())
                .hasSizeLessThan(32);
    }

    @Test
    @Tag("slow")
    void stopEndsWithoutAQuorumAndWithClientsThatDoNotCooperate() throws IOException {
        try (RespClient notReading = server.connect();
                RespClient inTransaction = server.connect();
                RespClient waiting = server.connect()) {
            inTransaction.call("MULTI");
            waiting.call("SET", "big", "v".repeat(1 << 20));
            waiting.send("WAIT", "5", "0");
            waiting.flush();
            for (int i = 0; i < 32; i++) {
                notReading.send("GET", "big");
            }
            notReading.flush();
            await().until(() -> server.group.answeredBytes() > 1 << 20);
            holdOneWrite();

            beginStop().join();

            assertThat(client.receive().toString()).contains("OUTCOMEUNKNOWN");
            assertThat(waiting.receive()).isEqualTo(Reply.of(0));
            assertThatThrownBy(inTransaction::receive).isInstanceOf(EOFException.class);
        }
    }
}
