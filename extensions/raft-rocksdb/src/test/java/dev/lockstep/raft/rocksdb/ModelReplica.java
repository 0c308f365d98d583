package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A store beside a sorted map. The command at each index follows from the seed, runs on both, and
 * compares all that it reads.
 */
final class ModelReplica implements AutoCloseable {
    private static final Table<String, String> TEXT = ScriptedMachine.TEXT;
    private static final int KEYS = 200;

    final ScriptedMachine machine;
    private final long seed;

    /** The expected rows after each index. */
    private List<TreeMap<String, String>> versions = new ArrayList<>(List.of(new TreeMap<>()));

    private TreeMap<String, String> rows;
    private int syncedIndex;

    ModelReplica(ScriptedMachine machine, long seed) throws IOException {
        this.machine = machine;
        this.seed = seed;
        machine.open();
        machine.checkData();
    }

    int index() {
        return versions.size() - 1;
    }

    String expectedContents() {
        return String.join(",", versions.get(index()).values());
    }

    void applyNext() {
        SplittableRandom random = new SplittableRandom(seed << 32 | index());
        List<String> expected = new ArrayList<>();
        List<String> published = new ArrayList<>();
        rows = new TreeMap<>(versions.get(index()));
        machine.run(
                tx -> {
                    for (int steps = random.nextInt(1, 12); steps > 0; steps--) {
                        if (random.nextInt(6) == 0) {
                            scan(tx, random, expected);
                        } else {
                            step(tx, random, expected);
                        }
                    }
                },
                (topic, data) -> published.add(topic));
        assertThat(published).isEqualTo(expected);
        versions.add(rows);
    }

    private void step(Transaction tx, SplittableRandom random, List<String> events) {
        int number = random.nextInt(random.nextBoolean() ? 4 : KEYS);
        String key = key(number);
        switch (random.nextInt(12)) {
            case 0 -> {
                tx.rollback();
                rows = new TreeMap<>(versions.get(index()));
                events.clear();
            }
            case 1 -> {
                tx.events().publish(key, Payload.EMPTY);
                events.add(key);
            }
            case 2, 3, 4 -> assertThat(tx.get(TEXT, key)).isEqualTo(rows.get(key));
            case 5, 6 -> {
                for (int end = endOfRun(number, random); number < end; number++) {
                    assertThat(tx.delete(TEXT, key(number)))
                            .isEqualTo(rows.remove(key(number)) != null);
                }
            }
            default -> {
                for (int end = endOfRun(number, random); number < end; number++) {
                    rows.put(key(number), number + "=" + random.nextInt(10_000));
                    tx.put(TEXT, key(number), rows.get(key(number)));
                }
            }
        }
    }

    /** Long runs of deleted rows are skipped by later scans. */
    private static int endOfRun(int first, SplittableRandom random) {
        return random.nextInt(20) == 0 ? KEYS : first + 1;
    }

    /** Writes and rolls back while a scan is open. */
    private void scan(Transaction tx, SplittableRandom random, List<String> events) {
        boolean descending = random.nextBoolean();
        String at = key(random.nextInt(KEYS)) + "x";
        var scan =
                (descending ? tx.scanDescending(TEXT, null, at) : tx.scan(TEXT, at, null))
                        .iterator();
        for (int left = random.nextInt(1, 20); left > 0; left--) {
            String next = descending ? rows.lowerKey(at) : rows.higherKey(at);
            assertThat(scan.hasNext() ? scan.next() : null)
                    .isEqualTo(next == null ? null : new Row<>(next, rows.get(next)));
            at = next == null ? at : next; // a scan at its end still sees later writes
            if (random.nextInt(4) == 0) {
                step(tx, random, events);
            }
        }
    }

    private static String key(int number) {
        return Integer.toString(1000 + number);
    }

    void commit() throws IOException {
        machine.commit(List.of(new Note(1, Payload.of((long) index()))));
    }

    void sync() throws IOException {
        commit();
        machine.sync();
        syncedIndex = index();
    }

    /** Loses all that RocksDB has not flushed, and continues from the index that is stored. */
    void crash() throws IOException, ReflectiveOperationException {
        databaseOf(machine).discard();
        var notes = machine.open();
        machine.checkData();
        int stored = notes.isEmpty() ? 0 : (int) notes.get(0).value().asLong();
        assertThat(stored).isBetween(syncedIndex, index());
        versions.subList(stored + 1, versions.size()).clear();
        assertThat(machine.contents()).isEqualTo(expectedContents());
    }

    static Database databaseOf(ScriptedMachine machine) throws ReflectiveOperationException {
        Field store = RocksStateMachine.class.getDeclaredField("store");
        store.setAccessible(true);
        return ((Store) store.get(machine)).batch().database();
    }

    void installFrom(ModelReplica source) throws IOException {
        source.commit();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        SnapshotSource snapshot = source.machine.snapshot();
        snapshot.writeTo(new DataOutputStream(bytes));
        snapshot.close();
        machine.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
        machine.checkData();
        versions = new ArrayList<>(source.versions);
        sync();
    }

    /** Compares the running hash, if there is one, with that of the expected rows. */
    void checkHash() {
        long expected = 0;
        for (var row : versions.get(index()).entrySet()) {
            expected += RowHash.of(TEXT.encodeKey(row.getKey()), TEXT.encodeValue(row.getValue()));
        }
        assertThat(machine.stateHash().orElse(expected)).isEqualTo(expected);
    }

    @Override
    public void close() {
        machine.close();
    }
}
