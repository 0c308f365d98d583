package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.simulation.CoordinationSimulation;
import dev.lockstep.raft.coordination.simulation.SimulatedClient;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses maps and rate limiters in virtual time, without faults. */
class SharedDataTest {
    private static final Payload LARGE = Payload.wrap(new byte[256 * 1024]);

    private final CoordinationSimulation sim = new CoordinationSimulation(1);
    private final SimulatedClient client = sim.client();
    private final DistributedMap map = client.coordination().map("m");

    @AfterEach
    void close() {
        sim.close();
    }

    @Test
    void watchesAndPagesSeeOnlyTheirMapAndPrefix() {
        List<MapChange> changes = new ArrayList<>();
        run(
                () -> {
                    map.put("a", "before");
                    map.watch("a", changes::add);
                    client.coordination().map("ma").put("a", "other map");
                    map.commit(
                            Transaction.of(
                                    Write.put("a1", ""), Write.put("a2", ""), Write.put("b", "")));
                    assertThat(map.page("a", "", 2).texts()).containsOnlyKeys("a", "a1");
                    assertThat(map.page("a", "", 2).more()).isTrue();
                    assertThat(map.page("a", "a", 2).texts()).containsOnlyKeys("a1", "a2");
                    assertThat(map.page("a", "a", 2).more()).isFalse();
                    map.delete("a");
                });
        sim.await("both changes arrive", () -> changes.size() == 2);
        assertThat(changes.get(0).puts()).extracting(KeyValue::key).containsExactly("a1", "a2");
        assertThat(changes.get(1).deletes()).containsExactly("a");
    }

    @Test
    void watchEndsWithItsListenerOrItsClient() {
        run(
                () -> {
                    long revision = map.put("a", "1");
                    RuntimeException bug = new IllegalStateException("listener failed");
                    Subscription failing =
                            map.watch(
                                    "",
                                    0,
                                    change -> {
                                        throw bug;
                                    });
                    assertThatThrownBy(() -> client.join(failing.ended())).hasRootCause(bug);
                    assertThat(failing.index()).isLessThan(revision);

                    CompletableFuture<Void> ended = map.observe("", listing -> {}).ended();
                    client.coordination().close();
                    assertThatThrownBy(() -> client.join(ended))
                            .hasRootCauseInstanceOf(NotDone.class);
                });
    }

    @Test
    @Tag("slow")
    void listOfManyPagesHasOneRevision() {
        run(() -> List.of("k/m1", "k/m2", "k/m3").forEach(key -> map.put(key, LARGE)));
        NavigableMap<Long, Integer> written = new TreeMap<>();
        List<Listing> listings = new ArrayList<>();
        client.spawn(
                () -> {
                    for (int i = 0; i < 40; i++) {
                        written.put(
                                map.commit(
                                                Transaction.of(
                                                        Write.delete("k/a" + (i - 1)),
                                                        Write.put("k/a" + i, ""),
                                                        Write.put("k/z", "v" + i),
                                                        Write.put("outside", "")))
                                        .revision(),
                                i);
                    }
                });
        sim.await("the first write", () -> !written.isEmpty());
        run(
                () -> {
                    while (written.size() < 40) {
                        listings.add(map.list("k/"));
                    }
                    assertThat(map.page("k/m", "", 100).entries()).hasSize(1);
                });
        assertThat(listings).hasSizeGreaterThan(1);
        for (Listing listing : listings) {
            int i = written.floorEntry(listing.revision()).getValue();
            assertThat(listing.entries())
                    .extracting(KeyValue::key)
                    .containsExactly("k/a" + i, "k/m1", "k/m2", "k/m3", "k/z");
            assertThat(listing.entries().get(4).text()).isEqualTo("v" + i);
        }
    }

    @Test
    void rateLimiterWaitsOnlyIfTokensCanRefillInTime() {
        RateLimiter limiter = client.coordination().rateLimiter("r", 2, 1, Duration.ofSeconds(2));
        long waitedMillis =
                client.call(
                        () -> {
                            long startMillis = limiter.attempt(2).logTimeMillis();
                            assertThat(limiter.tryAcquire()).isFalse();
                            assertThat(limiter.tryAcquire(2, Duration.ofSeconds(3))).isFalse();
                            assertThat(limiter.tryAcquire(1, Duration.ofSeconds(3))).isTrue();
                            limiter.acquire(1);
                            return limiter.attempt(1).logTimeMillis() - startMillis;
                        });
        assertThat(waitedMillis).isBetween(4000L, 5000L);
    }

    private void run(Runnable calls) {
        client.call(
                () -> {
                    calls.run();
                    return true;
                });
    }
}
