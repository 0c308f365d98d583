package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that calls end with the group's timeout, although single attempts end at other times. */
class TimeoutSimulationTest {
    private static final Duration TTL = Duration.ofHours(1);

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void everyCallEndsInTimeWhileTheGroupIsUnreachable(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            SimulatedClient client = sim.client(TTL);
            Coordination app = client.coordination();
            Lease lease = client.call(() -> app.lease(TTL));
            Permit permit = client.call(() -> client.join(app.lock("held").acquireAsync()));
            client.link.cut();

            Map<String, Runnable> calls = new LinkedHashMap<>();
            calls.put("put", () -> app.map("m").put("k", "v"));
            calls.put("increment", () -> app.atomicLong("n").incrementAndGet());
            calls.put("grant", () -> app.lease(TTL));
            calls.put("revoke", lease::close);
            calls.put("tryLock", () -> app.lock("free").tryLock());
            calls.put("release", permit::close);
            Map<String, SimulatedThread> threads = new LinkedHashMap<>();
            Map<String, RaftException> failures = new LinkedHashMap<>();
            calls.forEach(
                    (name, call) ->
                            threads.put(
                                    name,
                                    client.spawn(
                                            () -> {
                                                try {
                                                    call.run();
                                                } catch (RaftException e) {
                                                    failures.put(name, e);
                                                }
                                            })));
            sim.pass(app.group().callTimeout().plusSeconds(1));
            threads.forEach((name, thread) -> assertThat(thread.isDone()).as(name).isTrue());
            assertThat(failures).containsOnlyKeys("put", "increment", "grant");
            assertThat(failures.get("put")).isInstanceOf(NotDone.class);

            sim.heal();
            SimulatedClient other = sim.client();
            CompletableFuture<Permit> next = other.coordination().lock("held").acquireAsync();
            sim.await("the release has gone on", next::isDone);
            assertThat(next.join().isHeld()).isTrue();
            assertThat(other.call(() -> other.coordination().map("m").get("k"))).isEmpty();
        }
    }
}
