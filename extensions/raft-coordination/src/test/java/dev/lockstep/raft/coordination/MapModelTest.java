package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.simulation.CoordinationSimulation;
import dev.lockstep.raft.coordination.simulation.SimulatedClient;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that calls are linearizable, and that watches, observers and listings agree. */
@Tag("slow")
class MapModelTest {
    private final List<Listing> listings = new ArrayList<>();
    private final List<Replay> replays = new ArrayList<>();
    private final List<Long> writeRevisions = new ArrayList<>();
    private int lastValue;

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void mapMatchesItsModel(long seed) {
        try (var sim = new CoordinationSimulation(seed)) {
            RecordedCalls<Map<String, String>> calls = new RecordedCalls<>(sim);
            List<List<Listing>> observers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                int id = i;
                SimulatedClient client = sim.client();
                DistributedMap map = client.coordination().map("m");
                List<Listing> observed = new ArrayList<>();
                observers.add(observed);
                client.call(() -> map.observe("", observed::add));
                repeat(sim, client, () -> call(sim, id, map, calls));
                repeat(sim, client, () -> watch(client, map));
                repeat(sim, client, () -> register(client, map, "lease/" + id));
            }
            sim.run(Duration.ofSeconds(40));
            sim.pass(Duration.ofSeconds(30));
            SimulatedClient reader = sim.client();
            Listing last = reader.call(() -> reader.coordination().map("m").list(""));

            calls.assertLinearizable(Map.of());
            assertThat(last.entries()).noneMatch(entry -> entry.lease() != 0);
            for (List<Listing> observed : observers) {
                assertThat(observed).extracting(Listing::revision).isSorted();
                assertThat(observed.get(observed.size() - 1).entries()).isEqualTo(last.entries());
                listings.addAll(observed);
            }
            assertThat(replays).anyMatch(replay -> replay.changes.size() > 5);
            replays.forEach(this::check);
        }
    }

    private static void repeat(
            CoordinationSimulation sim, SimulatedClient client, Runnable action) {
        client.spawn(
                () -> {
                    while (sim.running()) {
                        try {
                            action.run();
                            client.sleep(sim.upTo(Duration.ofSeconds(4)));
                        } catch (RaftException unavailable) {
                            client.sleep(Duration.ofSeconds(1));
                        }
                    }
                });
    }

    private void call(
            CoordinationSimulation sim,
            int id,
            DistributedMap map,
            RecordedCalls<Map<String, String>> calls) {
        int number = sim.random().nextInt(3);
        String key = "k" + number;
        String other = "k" + (number + 1) % 3;
        String value = "v" + ++lastValue;
        switch (sim.random().nextInt(6)) {
            case 0 ->
                    calls.read(
                            id,
                            "get " + key,
                            () -> map.get(key).map(KeyValue::text),
                            state -> Optional.ofNullable(state.get(key)));
            case 1 -> calls.read(id, "list", () -> map.list("k").texts(), state -> state);
            case 2 ->
                    calls.write(
                            id,
                            "delete " + key,
                            () -> map.delete(key),
                            state -> state.containsKey(key),
                            state -> with(state, key, null));
            default -> {
                // Values are unique, so the model can compare them in place of revisions.
                Optional<KeyValue> read = map.get(key);
                String old = read.map(KeyValue::text).orElse(null);
                Transaction swap =
                        Transaction.when(
                                        Compare.revision(
                                                key, read.map(KeyValue::modRevision).orElse(0L)))
                                .then(Write.put(key, value), Write.delete(other))
                                .otherwise(Write.put(other, value));
                calls.write(
                        id,
                        "swap " + key + " from " + old + " to " + value,
                        () -> {
                            Transaction.Result result = map.commit(swap);
                            writeRevisions.add(result.revision());
                            return result.succeeded();
                        },
                        state -> Objects.equals(state.get(key), old),
                        state ->
                                Objects.equals(state.get(key), old)
                                        ? with(with(state, key, value), other, null)
                                        : with(state, other, value));
            }
        }
    }

    private static Map<String, String> with(Map<String, String> state, String key, String value) {
        Map<String, String> next = new TreeMap<>(state);
        next.compute(key, (unusedKey, unusedValue) -> value);
        return next;
    }

    private void register(SimulatedClient client, DistributedMap map, String key) {
        try (Lease lease = client.coordination().lease(CoordinationSimulation.LEASE_TTL)) {
            writeRevisions.add(map.put(key, "up", lease));
            client.sleep(Duration.ofSeconds(5));
            boolean present = map.get(key).isPresent();
            assertThat(present || !lease.isValid()).as("a valid lease keeps its key").isTrue();
        }
    }

    /** Lists, watches, and resumes once from where the first watch ended. */
    private void watch(SimulatedClient client, DistributedMap map) {
        Listing start = map.list("");
        listings.add(start);
        List<MapChange> changes = new ArrayList<>();
        long through = start.revision();
        for (int i = 0; i < 2; i++) {
            Subscription watch = map.watch("", through, changes::add);
            client.sleep(Duration.ofSeconds(6));
            watch.close();
            Throwable failure = client.join(watch.ended().handle((result, error) -> error));
            if (failure != null) {
                assertThat(failure).hasCauseInstanceOf(EventsCompacted.class);
            }
            through = watch.index();
        }
        replays.add(new Replay(start, changes, through));
    }

    private record Replay(Listing start, List<MapChange> changes, long through) {
        boolean covers(long revision) {
            return revision > start.revision() && revision <= through;
        }
    }

    private void check(Replay replay) {
        Map<String, KeyValue> state = new TreeMap<>();
        replay.start().entries().forEach(entry -> state.put(entry.key(), entry));
        NavigableMap<Long, List<KeyValue>> states = new TreeMap<>();
        states.put(replay.start().revision(), replay.start().entries());
        for (MapChange change : replay.changes()) {
            assertThat(change.revision()).isGreaterThan(states.lastKey());
            change.deletes().forEach(key -> assertThat(state.remove(key)).isNotNull());
            for (KeyValue put : change.puts()) {
                KeyValue old = state.put(put.key(), put);
                assertThat(put.modRevision()).isEqualTo(change.revision());
                assertThat(put.createRevision())
                        .isEqualTo(old == null ? change.revision() : old.createRevision());
            }
            states.put(change.revision(), List.copyOf(state.values()));
        }
        assertThat(writeRevisions).filteredOn(replay::covers).allMatch(states::containsKey);
        for (Listing listing : listings) {
            if (replay.covers(listing.revision())) {
                assertThat(listing.entries())
                        .isEqualTo(states.floorEntry(listing.revision()).getValue());
            }
        }
    }
}
