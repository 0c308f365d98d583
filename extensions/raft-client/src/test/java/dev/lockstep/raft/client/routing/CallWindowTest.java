package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs clients in virtual time against a host that serves in order and rejects nothing. */
class CallWindowTest {
    private static final long MILLI = 1_000_000;

    private final List<Client> clients = new ArrayList<>();
    private long now;
    private long costNanos = MILLI;
    private long latencyNanos = MILLI;
    private long hostIdleNanos;

    private long clientResumeNanos;
    private long networkResumeNanos;
    private boolean reads;

    private enum Pause {
        CLIENT,
        HOST,
        NETWORK
    }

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
            window = new CallWindow(Duration.ofMillis(timeoutMillis), now);
            clients.add(this);
        }

        @Override
        public String toString() {
            return done + " done, " + rejected + " refused, " + late + " late";
        }

        void make(long count) {
            for (int i = 0; i < count; i++) {
                waiting.add(call());
            }
        }

        void step() {
            if (now < clientResumeNanos) {
                return;
            }
            while (now >= networkResumeNanos
                    && !inFlight.isEmpty()
                    && inFlight.element().responseNanos <= now) {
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
                    hostIdleNanos =
                            Math.max(hostIdleNanos, Math.max(now, networkResumeNanos)) + costNanos;
                    inFlight.add(new Attempt(waiting.element(), hostIdleNanos + latencyNanos));
                }
                waiting.remove();
            }
        }
    }

    private Call call() {
        return new Call(
                reads
                        ? new Request.Read("g", ReadLevel.LOCAL, Payload.EMPTY)
                        : new Request.Propose("g", 0, Payload.EMPTY),
                null,
                response -> {},
                now);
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

    private void start(int clientCount, int costMicros, boolean reading) {
        clients.clear();
        reads = reading;
        costNanos = costMicros * 1000L;
        for (int i = 0; i < clientCount; i++) {
            new Client(2000).make(1);
        }
    }

    /** Makes calls at a percentage of the host's capacity, and returns the percentage served. */
    private long offer(int percent, int millis) {
        int before = clients.stream().mapToInt(client -> client.done).sum();
        int made = 0;
        for (int i = 0; i < millis; i++) {
            for (; made < i * MILLI * percent / 100 / costNanos; made++) {
                clients.get(made % clients.size()).make(1);
            }
            pass(1);
        }
        int done = clients.stream().mapToInt(client -> client.done).sum() - before;
        return 100 * done * costNanos / (millis * MILLI);
    }

    private void pause(Pause pause, int millis) {
        switch (pause) {
            case CLIENT -> clientResumeNanos = now + millis * MILLI;
            case HOST -> hostIdleNanos = Math.max(hostIdleNanos, now) + millis * MILLI;
            case NETWORK -> networkResumeNanos = now + millis * MILLI;
        }
    }

    private void forEachSetting(Consumer<String> test) {
        for (int clientCount : new int[] {1, 4}) {
            for (int costMicros : new int[] {200, 3000}) {
                for (boolean reading : new boolean[] {false, true}) {
                    start(clientCount, costMicros, reading);
                    test.accept(clientCount + " clients, " + costMicros + " µs, reads " + reading);
                    pass(4000);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void loadWithinCapacityIsServedWholeAfterEachPause(Pause pause) {
        forEachSetting(
                setting -> {
                    for (int percent : new int[] {5, 50, 85}) {
                        // Several clients take turns, which needs some of the remaining time.
                        int longest = clients.size() == 1 ? 1950 : 1800;
                        for (int millis : new int[] {650, 1200, longest}) {
                            offer(percent, 200);
                            pause(pause, millis);
                            offer(percent, millis * 110 / (100 - percent));
                            assertThat(clients)
                                    .as("%s, %d%%, %d ms", setting, percent, millis)
                                    .allMatch(client -> client.late == 0 && client.rejected == 0);
                        }
                    }
                });
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    @Tag("simulation")
    void overloadKeepsItsGoodputAfterAPause(Pause pause) {
        for (int percent : new int[] {200, 1000}) {
            forEachSetting(
                    setting -> {
                        for (int millis : new int[] {1800, 1200, 3000}) {
                            pause(pause, millis);
                            offer(percent, millis);
                            // Unlike a real one, this host also runs the calls that have expired.
                            offer(percent, (int) (Math.max(0, hostIdleNanos - now) / MILLI) + 1);
                            assertThat(offer(percent, 15_000))
                                    .as("%s, %d%%, %d ms", setting, percent, millis)
                                    .isGreaterThanOrEqualTo(80);
                        }
                    });
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 3000, 20", "10, 3000, 7000", "100, 4800, 20", "100, 3000, 7000"})
    void slowConcurrentQueriesHoldNoRead(int callers, int slowMillis, int quickEveryMillis) {
        reads = true;
        CallWindow window = new Client(5000).window;
        Queue<Attempt> running =
                new PriorityQueue<>(Comparator.comparingLong(Attempt::responseNanos));
        for (int millis = 0; millis < 30_000; millis++, now += MILLI) {
            while (!running.isEmpty() && running.element().responseNanos <= now) {
                window.attemptEnded();
                window.measure(running.remove().call, now);
            }
            boolean quick = millis % quickEveryMillis == 0;
            if (quick || running.size() < callers) {
                Call call = call();
                assertThat(window.fits(call, now)).as("at %d ms", millis).isTrue();
                window.sent(call, now);
                running.add(new Attempt(call, now + (quick ? 1 : slowMillis) * MILLI));
            }
        }
    }

    @Test
    void resentCallIsNotRefusedAfterAYoungerOneWasAnswered() {
        CallWindow window = new Client(10_000).window;
        Call resent = call();
        now = 7000 * MILLI;
        Call younger = call();
        window.sent(younger, now);
        window.measure(younger, 9500 * MILLI);
        assertThat(window.hasWaitedTooLong(resent, true, 9500 * MILLI)).isFalse();
    }

    @Test
    void refusalByAPausedHostDoesNotFailOtherCalls() {
        CallWindow window = new Client(10_000).window;
        window.refused(5000 * MILLI);
        assertThat(window.hasWaitedTooLong(call(), true, 5000 * MILLI)).isFalse();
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
        assertThat(window.hasWaitedTooLong(call, true, 10_001 * MILLI)).isTrue();
        call.mayHaveRun = true;
        assertThat(window.hasWaitedTooLong(call, true, 10_001 * MILLI)).isFalse();
    }

    @Test
    void callThatHasOnlyWaitedForALeaderIsSent() {
        CallWindow window = new Client(10_000).window;
        assertThat(window.fits(call(), 9000 * MILLI)).isTrue();
        assertThat(window.hasWaitedTooLong(call(), false, 9900 * MILLI)).isFalse();
    }
}
