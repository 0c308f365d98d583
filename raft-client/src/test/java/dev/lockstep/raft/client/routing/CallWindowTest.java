package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs clients in virtual time against a host that serves in order and rejects nothing. */
class CallWindowTest {
    private static final long MILLI = 1_000_000;

    private final List<Client> clients = new ArrayList<>();
    private long now;
    private long costNanos = MILLI;
    private long latencyNanos = MILLI;
    private long hostIdleNanos;

    private record Attempt(Call call, long responseNanos) {}

    private final class Client {
        final CallWindow window;
        final long timeoutNanos;
        final Queue<Call> waiting = new ArrayDeque<>();
        final Queue<Attempt> inFlight = new ArrayDeque<>();
        int done;
        int rejected;
        int late;

        Client(long timeoutMillis) {
            timeoutNanos = timeoutMillis * MILLI;
            window = new CallWindow(Duration.ofMillis(timeoutMillis));
            clients.add(this);
        }

        void make(long count) {
            for (int i = 0; i < count; i++) {
                waiting.add(call());
            }
        }

        void step() {
            while (!inFlight.isEmpty() && inFlight.element().responseNanos <= now) {
                Call call = inFlight.remove().call;
                window.attemptEnded();
                window.measure(call, now);
                if (now - call.startNanos < timeoutNanos) {
                    done++;
                } else {
                    late++;
                }
            }
            while (!waiting.isEmpty()) {
                boolean held = !window.fits(waiting.element(), now);
                if (window.hasWaitedTooLong(waiting.element(), held, now)) {
                    window.refused(now);
                    rejected++;
                } else if (held) {
                    return;
                } else {
                    window.sent(waiting.element(), now);
                    hostIdleNanos = Math.max(hostIdleNanos, now) + costNanos;
                    inFlight.add(new Attempt(waiting.element(), hostIdleNanos + latencyNanos));
                }
                waiting.remove();
            }
        }
    }

    private Call call() {
        return new Call(new Request.Propose("g", 0, Payload.EMPTY), null, response -> {}, now);
    }

    private void pass(long millis) {
        for (int i = 0; i < millis; i++) {
            clients.forEach(Client::step);
            now += MILLI;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "2, 1, 10000, 1",
        "10, 1, 10000, 1",
        "2, 3, 10000, 1",
        "10, 50, 10000, 1",
        "2, 5, 1000, 1",
        "10, 5, 1000, 1",
        "2, 5, 10000, 8",
        "10, 5, 10000, 8"
    })
    void sustainedOverloadKeepsTheHostBusyAndNoCallEndsLate(
            int times, int costMillis, int timeoutMillis, int clientCount) {
        costNanos = costMillis * MILLI;
        for (int i = 0; i < clientCount; i++) {
            new Client(timeoutMillis).make(1);
        }
        int made = 0;
        for (int millis = 0; millis < 40_000; millis++) {
            for (; made < millis * times / costMillis; made++) {
                clients.get(made % clientCount).make(1);
            }
            pass(1);
        }
        assertThat(clients.stream().mapToInt(client -> client.done).sum() * costMillis)
                .isGreaterThan(38_000);
        assertThat(clients).allMatch(client -> client.late == 0 && client.rejected > 0);
    }

    @Test
    void lightClientIsServedBesideAGreedyOne() {
        Client greedy = new Client(10_000);
        Client light = new Client(10_000);
        costNanos = 5 * MILLI;
        for (int i = 0; i < 400; i++) {
            greedy.make(200);
            light.make(1);
            pass(100);
        }
        pass(10_000);
        assertThat(light.done).isEqualTo(400);
    }

    @Test
    void burstThatFitsTheTimeoutIsQueued() {
        Client client = new Client(10_000);
        costNanos = MILLI / 10;
        client.make(70_000);
        pass(10_000);
        assertThat(client.done).isEqualTo(70_000);
    }

    @Test
    void distanceIsNotTakenForOverload() {
        Client client = new Client(500);
        latencyNanos = 100 * MILLI;
        costNanos = 0;
        client.make(1);
        pass(200);
        client.make(2000);
        pass(500);
        assertThat(client.done).isEqualTo(2001);
    }

    @Test
    void oneStallCausesNoRejection() {
        Client client = new Client(10_000);
        costNanos = MILLI / 10;
        client.make(1);
        pass(10);
        hostIdleNanos = now + 4000 * MILLI;
        client.make(10_000);
        pass(10_000);
        assertThat(client.done).isEqualTo(10_001);
    }

    @Test
    void commandThatMayHaveRunIsNeverRejected() {
        CallWindow window = new Client(10_000).window;
        Call call = call();
        assertThat(window.hasWaitedTooLong(call, true, 9000 * MILLI)).isTrue();
        call.mayHaveRun = true;
        assertThat(window.hasWaitedTooLong(call, true, 9000 * MILLI)).isFalse();
    }

    @Test
    void callThatHasOnlyWaitedForALeaderIsSent() {
        CallWindow window = new Client(10_000).window;
        assertThat(window.fits(call(), 9000 * MILLI)).isTrue();
        assertThat(window.hasWaitedTooLong(call(), false, 9000 * MILLI)).isFalse();
    }
}
