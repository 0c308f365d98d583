package dev.lockstep.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyTableTest {
    private static final int KEYS = 150;

    @ParameterizedTest(name = "{0} keys per page, {1} distinct hashes")
    @CsvSource({"2,150", "4,1", "4,10", "16,40", "16,150"})
    void matchesATreeMapWhileGrowingAndShrinking(int pageKeys, int hashes) {
        Random random = new Random(1);
        KeyTable table = new KeyTable(pageKeys);
        TreeMap<Key, StoredValue> model = new TreeMap<>();
        for (int putPercent : new int[] {90, 20, 0, 50}) {
            KeyTable copy = table.copy();
            TreeMap<Key, StoredValue> copied = new TreeMap<>(model);
            for (int i = 0; i < 800; i++) {
                int id = random.nextInt(KEYS);
                Key key = new Key(Payload.of(id), id % hashes);
                if (random.nextInt(100) < putPercent) {
                    StoredValue value = new StoredValue(Payload.EMPTY, i);
                    assertThat(table.put(key, value)).isSameAs(model.put(key, value));
                    assertThat(table.intern(key)).isSameAs(model.floorKey(key));
                } else {
                    assertThat(table.remove(key)).isSameAs(model.remove(key));
                }
                assertSameFrom(key, table, model);
            }
            assertSameFrom(Key.firstAt(0), copy, copied);
        }
    }

    private static void assertSameFrom(
            Key first, KeyTable table, SortedMap<Key, StoredValue> model) {
        List<Map.Entry<Key, StoredValue>> entries = new ArrayList<>();
        table.from(first, KeyTable.NOTHING_EXPIRED).forEach(entries::add);
        assertThat(entries).isEqualTo(List.copyOf(model.tailMap(first).entrySet()));
        assertThat(table.get(first)).isSameAs(model.get(first));
        assertThat(table.size()).isEqualTo(model.size());
    }
}
