package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedReadWriteLock;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.RaftException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks keys with a TTL, lock conditions and deletion by prefix under faults.
 *
 * <p>No key expires early, and all expire in the end. Fenced replacements of a prefix are atomic
 * and ordered by token.
 */
class MapSimulationTest {
    private static final Duration TTL = Duration.ofSeconds(20);

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    private static DistributedMap map(SimulatedClient client) {
        return client.coordination().map("m");
    }

    private static long lastIndex(CoordinationSimulation sim) {
        return sim.nodes.stream()
                .mapToLong(node -> node.group.status().lastIndex())
                .max()
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "second"})
    void observerThatThrowsGetsTheNextChange(String rejected) {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            List<String> seen = new ArrayList<>();
            client.call(() -> map(client).put("k", "first"));
            map(client)
                    .observe(
                            "",
                            all -> {
                                seen.add(all.texts().get("k"));
                                if (seen.get(seen.size() - 1).equals(rejected)) {
                                    throw new NumberFormatException(rejected);
                                }
                            });
            for (String next : List.of("second", "third")) {
                sim.pass(Duration.ofSeconds(1));
                client.call(() -> map(client).put("k", next));
            }
            sim.pass(Duration.ofSeconds(1));

            assertThat(seen).containsExactly("first", "second", "third");
        }
    }

    @Test
    void keyOutlivesItsWriterAndExpiresOnTimeAfterRestarts() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient writer = sim.client();
            long startNanos = sim.now();
            long revision = writer.call(() -> map(writer).put("k", "v", TTL));
            long writtenNanos = sim.now();
            sim.await("the writer closes", writer.coordination().closeAsync()::isDone);
            sim.pass(Duration.ofSeconds(1));
            sim.snapshot();
            for (SimulatedFault fault :
                    List.of(SimulatedFault.KILL_ALL, SimulatedFault.KILL_LEADER)) {
                fault.inject(sim);
                sim.heal();
                sim.pass(Duration.ofSeconds(5));
            }
            SimulatedFault.JUMP_WALL_CLOCKS.inject(sim);
            SimulatedClient reader = sim.client();
            List<MapChange> changes = new ArrayList<>();
            reader.call(() -> map(reader).watch("", changes::add));
            long idleIndex = lastIndex(sim);

            sim.await("the key expires", () -> !changes.isEmpty());

            assertThat(changes.get(0).deletes()).containsExactly("k");
            assertThat(changes.get(0).revision()).isGreaterThan(revision);
            assertThat(sim.now())
                    .isBetween(
                            startNanos + TTL.toNanos() * 95 / 100,
                            writtenNanos + TTL.toNanos() * 105 / 100);
            sim.pass(TTL);
            assertThat(lastIndex(sim)).as("one entry for the expiry").isEqualTo(idleIndex + 1);
        }
    }

    @Test
    void watchSeesEveryKeyOfAMassExpiryAndOfADeletedPrefix() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            List<MapChange> deletions = new ArrayList<>();
            client.call(
                    () -> {
                        for (int batch = 0; batch < 30; batch++) {
                            map(client).commit(hundredKeys("a/" + batch + "/", TTL));
                        }
                        map(client).commit(hundredKeys("b/", Duration.ofDays(1)));
                        return map(client).watch("", deletions::add);
                    });
            sim.pass(TTL.plusSeconds(2));
            assertThat(deletions).hasSizeBetween(3, 8);
            assertThat(client.call(() -> map(client).deletePrefix("b/"))).isEqualTo(100);
            sim.pass(Duration.ofSeconds(1));

            assertThat(deletions.get(deletions.size() - 1).deletes()).hasSize(100);
            assertThat(deletions.stream().flatMap(change -> change.deletes().stream()))
                    .hasSize(3100)
                    .doesNotHaveDuplicates();
        }
    }

    private static Transaction hundredKeys(String prefix, Duration ttl) {
        return Transaction.of(
                IntStream.range(0, 100)
                        .mapToObj(i -> Write.put(prefix + i, "v").withTtl(ttl))
                        .toArray(Write[]::new));
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry")
    void downgradedWriterSatisfiesOnlyTheReadCondition() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            FencedReadWriteLock lock = client.coordination().readWriteLock("l");
            client.call(
                    () -> {
                        lock.writeLock().lock();
                        Compare writes = Compare.lockHeld("l", lock.writeLock().token());
                        assertThat(holds(client, writes)).isTrue();
                        lock.readLock().lock();
                        Compare reads = Compare.readLockHeld("l", lock.readLock().token());
                        lock.writeLock().unlock();
                        assertThat(holds(client, writes)).isFalse();
                        assertThat(holds(client, reads)).isTrue();
                        lock.readLock().unlock();
                        assertThat(holds(client, reads)).isFalse();
                        return null;
                    });
        }
    }

    private static boolean holds(SimulatedClient client, Compare condition) {
        return map(client).commit(Transaction.when(condition)).succeeded();
    }

    /**
     * Holders replace a directory, and go on trying after they have lost the lock. The model:
     * tokens of successful writes rise with the revision, and a reader sees exactly one holder's
     * keys.
     */
    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seeds")
    void fencedReplacementsOfAPrefixAreAtomicAndOrderedByToken(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            Map<Long, Long> tokenByRevision = new TreeMap<>();
            List<Long> rejected = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                SimulatedClient client = sim.client();
                client.spawn(
                        () -> {
                            while (sim.running()) {
                                Permit permit =
                                        client.join(client.coordination().lock("l").acquireAsync());
                                for (int write = 0; write < 3; write++) {
                                    if (write == 2) {
                                        permit.close();
                                    }
                                    client.sleep(sim.upTo(Duration.ofSeconds(6)));
                                    replace(client, permit.token(), tokenByRevision, rejected);
                                }
                            }
                        });
            }
            List<Listing> listings = new ArrayList<>();
            map(sim.client()).observe("d/", listings::add);
            sim.run(Duration.ofSeconds(60));

            assertThat(List.copyOf(tokenByRevision.values())).isSorted().hasSizeGreaterThan(5);
            assertThat(rejected).isNotEmpty();
            assertThat(listings)
                    .filteredOn(listing -> !listing.entries().isEmpty())
                    .isNotEmpty()
                    .allSatisfy(
                            listing ->
                                    assertThat(listing.entries())
                                            .hasSize(2)
                                            .extracting(KeyValue::text)
                                            .containsOnly(listing.entries().get(0).text()));
        }
    }

    private static void replace(
            SimulatedClient client, long token, Map<Long, Long> written, List<Long> rejected) {
        String text = Long.toString(token);
        Transaction transaction =
                Transaction.when(Compare.lockHeld("l", token))
                        .then(
                                Write.deletePrefix("d/"),
                                Write.put("d/a" + text, text),
                                Write.put("d/b" + text, text));
        try {
            Transaction.Result result = map(client).commit(transaction);
            if (result.succeeded()) {
                written.put(result.revision(), token);
            } else {
                rejected.add(token);
            }
        } catch (RaftException e) {
            client.sleep(Duration.ofMillis(100));
        }
    }

    /**
     * The model: a key is present until its latest TTL has passed, and gone soon after the faults
     * end. Wall clocks are right, because they measure the time for which all hosts are down.
     */
    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seeds")
    void keysNeverExpireEarlyAndAllExpireInTheEnd(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            List<Long> checks = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                SimulatedClient client = sim.client();
                String key = "k" + i;
                client.spawn(
                        () -> {
                            for (int round = 0; sim.running(); round++) {
                                try {
                                    writeAndCheck(sim, client, key + "/" + round, checks);
                                } catch (RaftException e) {
                                    client.sleep(Duration.ofMillis(100));
                                }
                            }
                        });
            }
            List<SimulatedFault> faults = new ArrayList<>(List.of(SimulatedFault.values()));
            faults.remove(SimulatedFault.JUMP_WALL_CLOCKS);
            for (int round = 0; round < 10; round++) {
                sim.random().pick(faults).inject(sim);
                sim.pass(sim.upTo(Duration.ofSeconds(8)));
                sim.heal();
                sim.pass(Duration.ofSeconds(4));
            }
            sim.run(Duration.ZERO);
            sim.pass(TTL.plusSeconds(2));

            assertThat(checks).hasSizeGreaterThan(10);
            SimulatedClient reader = sim.client();
            assertThat(reader.call(() -> map(reader).list("")).entries()).isEmpty();
        }
    }

    private static void writeAndCheck(
            CoordinationSimulation sim, SimulatedClient client, String key, List<Long> checks) {
        map(client).put(key, "first", Duration.ofMillis(300));
        Duration ttl = sim.upTo(TTL).plusSeconds(1);
        long earliestNanos = sim.now() + ttl.toNanos() * 95 / 100;
        map(client).put(key, "second", ttl);
        client.sleep(ttl.multipliedBy(8).dividedBy(10));
        boolean present = map(client).get(key).isPresent();
        if (sim.now() < earliestNanos) {
            assertThat(present).as("%s exists within its TTL of %s", key, ttl).isTrue();
            checks.add(sim.now());
        }
    }
}
