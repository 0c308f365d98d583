package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Permit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StandingWorkSimulationTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedClient client = simulation.client();
    private final Coordination app = client.coordination();

    @AfterEach
    void close() {
        simulation.close();
    }

    private boolean hasWorkLater() {
        simulation.pass(Duration.ofSeconds(2));
        return app.hasStandingWork();
    }

    @Test
    void workStandsUntilItIsClosed() {
        SimulatedClient other = simulation.client();
        other.call(() -> other.coordination().lock("taken").tryAcquire(TTL));
        List<Callable<AutoCloseable>> kinds =
                List.of(
                        () -> app.election("e").join("me", permit -> {}),
                        () -> client.join(app.election("e").campaign("me")),
                        () -> app.election("e").observe(leader -> {}),
                        () -> app.map("m").watch("", change -> {}),
                        () -> app.map("m").observe("", listing -> {}),
                        () -> app.map("m").register("k", "v", TTL),
                        () -> {
                            CompletableFuture<Permit> waiting = app.lock("taken").acquireAsync();
                            return () -> waiting.cancel(false);
                        });
        for (Callable<AutoCloseable> kind : kinds) {
            AutoCloseable work = client.call(kind);
            assertThat(hasWorkLater()).as("open kind %d", kinds.indexOf(kind)).isTrue();
            client.call(
                    () -> {
                        work.close();
                        return work;
                    });
            assertThat(hasWorkLater()).as("closed kind %d", kinds.indexOf(kind)).isFalse();
        }
    }

    @Test
    void finishedCallsAndHeldLocksAreNoStandingWork() {
        client.call(() -> app.lock("held").tryAcquire(TTL));
        client.call(() -> app.lease(TTL));
        app.atomicLong("cancelled").addAndGetAsync(1).cancel(false);
        CompletableFuture<Boolean> inStage =
                app.map("m").getAsync("k").thenApply(entry -> app.hasStandingWork());
        assertThat(hasWorkLater()).isFalse();
        assertThat(inStage).isCompletedWithValue(true);
    }

    @Test
    void closedClientHasNoStandingWork() {
        app.election("e").join("me", permit -> {});
        var unused = app.closeAsync();
        assertThat(hasWorkLater()).isFalse();
    }
}
