package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Arrays are mutable, can be large, and are compared by identity. */
@SuppressWarnings({"ArrayRecordComponent", "NonApiType"}) // the subject of these tests
class StateArraysTest {
    @TempDir Path directory;

    sealed interface Item {}

    record Job(String id, byte[] payload) implements Item {}

    record Mail(List<String> to, Optional<byte[]> body, byte[] header) implements Item {}

    record Copying(byte[] payload) implements Item {
        Copying {
            payload = payload.clone();
        }
    }

    record Erasing(List<String> users, byte[] key) implements Item {
        Erasing {
            byte[] given = key;
            key = given.clone();
            Arrays.fill(given, (byte) 0);
        }
    }

    record Even(byte[] bytes) implements Item {
        Even {
            if (bytes[0] % 2 != 0) {
                throw new IllegalArgumentException("odd");
            }
        }
    }

    record Items(Map<Integer, Item> byId, Deque<Item> waiting) {}

    record Everywhere(
            List<byte[]> list,
            TreeMap<Integer, byte[]> sorted,
            LinkedHashMap<Integer, Item> linked,
            Set<Item> set,
            Map<Item, String> keys,
            Items items) {}

    private <S extends Record> SnapshotSource snapshot(S state, long heapBytes) {
        return new JsonState<>(formatOf(state), () -> state, false)
                .snapshot(new ArrayStore.Limits(heapBytes, directory));
    }

    @SuppressWarnings("unchecked") // records are final
    private static <S extends Record> JsonFormat<S> formatOf(S state) {
        return new JsonFormat<>((Class<S>) state.getClass(), Purpose.STATE, List.of());
    }

    private <S extends Record> S restored(S state, long heapBytes) throws IOException {
        return formatOf(state).decode(Payload.of(StateHolder.text(snapshot(state, heapBytes))));
    }

    private static Items items(List<? extends Item> indexed, List<? extends Item> waiting) {
        Map<Integer, Item> byId = new TreeMap<>();
        indexed.forEach(item -> byId.put(byId.size(), item));
        return new Items(byId, new ArrayDeque<>(waiting));
    }

    /** Takes seven arrays at a time, each for another place. */
    private static Everywhere everywhere(List<byte[]> arrays) {
        var state =
                new Everywhere(
                        new ArrayList<>(),
                        new TreeMap<>(),
                        new LinkedHashMap<>(),
                        new HashSet<>(),
                        new HashMap<>(),
                        items(List.of(), List.of()));
        for (int i = 0; i < arrays.size(); i += 7) {
            state.list().add(arrays.get(i));
            state.sorted().put(i, arrays.get(i + 1));
            state.linked().put(-i, new Job("", arrays.get(i + 2)));
            state.set().add(new Job("", arrays.get(i + 3)));
            state.keys().put(new Job("", arrays.get(i + 4)), "v");
            state.items()
                    .waiting()
                    .add(
                            new Mail(
                                    new ArrayList<>(List.of("a")),
                                    Optional.of(arrays.get(i + 5)),
                                    arrays.get(i + 6)));
        }
        return state;
    }

    private static List<byte[]> randomArrays(int count, int minLength) {
        Random random = new Random(count);
        List<byte[]> arrays = new ArrayList<>();
        while (arrays.size() < count) {
            byte[] array = new byte[minLength + random.nextInt(100)];
            random.nextBytes(array);
            Arrays.fill(array, 0, minLength - 8, (byte) 1); // comparisons must read far
            arrays.add(array);
        }
        return arrays;
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 100_000, Long.MAX_VALUE})
    void snapshotAndHashSeeNoLaterChangeOfAnArray(long heapBytes) throws IOException {
        for (List<byte[]> arrays : List.of(randomArrays(7 * 600, 8), randomArrays(21, 70_000))) {
            Everywhere state = everywhere(arrays);
            String expected = formatOf(state).encode(state).asString();
            StateHolder<Everywhere> machine = StateHolder.of(state);
            long expectedHash = machine.hash();
            SnapshotSource snapshot = snapshot(state, heapBytes);
            LongSupplier hash = machine.stateHasher().capture();

            arrays.forEach(array -> array[array.length - 1]++);

            String written = StateHolder.text(snapshot);
            assertThat(written.replaceAll("\\s", "")).isEqualTo(expected);
            assertThat(hash.getAsLong()).isEqualTo(expectedHash).isNotEqualTo(machine.hash());
            assertThat(StateHolder.of(formatOf(state).decode(Payload.of(written))).hash())
                    .isEqualTo(expectedHash);
        }
        assertThat(directory).isEmptyDirectory();
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean())
                .getCurrentThreadAllocatedBytes();
    }

    @Test
    void snapshotAndHashDoNotCopyLargeArraysOnTheHeap() throws IOException {
        Everywhere state = everywhere(randomArrays(7, 4 << 20));
        var stored = new JsonState<>(formatOf(state), () -> state, false);
        long before = allocatedBytes();

        long unusedHash = stored.capture().getAsLong();
        stored.snapshot(new ArrayStore.Limits(1 << 20, directory))
                .writeTo(new DataOutputStream(OutputStream.nullOutputStream()));

        assertThat(allocatedBytes() - before).isLessThan(4 << 20);
    }

    @Test
    void restoreAllocatesALargeArrayOnce() throws IOException {
        Job state = new Job("", new byte[4 << 20]);
        JsonFormat<Job> format = formatOf(state);
        var in =
                new ByteArrayInputStream(
                        Payload.of(StateHolder.text(snapshot(state, 0))).toByteArray());
        long before = allocatedBytes();

        Job restored = format.read(in);

        assertThat(allocatedBytes() - before).isLessThan(6 << 20);
        assertThat(restored.payload()).isEqualTo(state.payload());
    }

    @Test
    void snapshotUsesTheHeapWithoutATemporaryDirectory() throws IOException {
        directory = directory.resolve("missing");
        for (int length : List.of(1, 100_000)) {
            Job state = new Job("", new byte[length]);
            assertThat(restored(state, 0).payload()).hasSize(length);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, Long.MAX_VALUE})
    void recordInTwoIndexesIsStillFoundAfterARestore(long heapBytes) throws IOException {
        List<Item> all = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            all.add(new Job("j", new byte[i % 3]));
            all.add(new Copying(new byte[] {1}));
            all.add(new Mail(List.of("a"), Optional.of(new byte[1]), new byte[1]));
        }
        Items state = items(all, all);

        Items restored = restored(state, heapBytes);

        assertThat(List.copyOf(restored.waiting()))
                .isEqualTo(List.copyOf(restored.byId().values()));
        assertThat(new HashSet<>(restored.waiting()))
                .as("equal contents stay apart")
                .hasSize(all.size());
        assertThat(StateHolder.of(restored).json()).isEqualTo(StateHolder.of(state).json());
        assertThat(snapshot(state, heapBytes).warnings()).isEmpty();
    }

    @Test
    void arrayInSeveralRecordsStaysOneArray() throws IOException {
        for (int length : List.of(0, 1, 100_000)) {
            Everywhere restored = restored(everywhere(Collections.nCopies(7, new byte[length])), 0);
            Mail mail = (Mail) restored.items().waiting().element();
            assertThat(
                            List.of(
                                    restored.sorted().get(0),
                                    ((Job) restored.linked().get(0)).payload(),
                                    ((Job) restored.set().iterator().next()).payload(),
                                    mail.body().orElseThrow(),
                                    mail.header()))
                    .allSatisfy(array -> assertThat(array).isSameAs(restored.list().get(0)));
        }
    }

    record Parts(List<byte[]> first, List<byte[]> second) {}

    @Test
    void arraysOfAListThatIsHeldTwiceStayShared() throws IOException {
        List<byte[]> list = randomArrays(40, 8);
        Parts restored = restored(new Parts(list, list), 0);
        assertThat(restored.first().equals(restored.second())).isTrue();
    }

    @Test
    void sharedArrayThatAConstructorCopiesIsReported() throws IOException {
        Copying copying = new Copying(new byte[1]);
        SnapshotSource snapshot =
                snapshot(items(List.of(copying), List.of(new Job("", copying.payload()))), 1);
        StateHolder.text(snapshot);
        assertThat(snapshot.warnings())
                .singleElement()
                .asString()
                .startsWith("Items.byId[0].payload is an array that the state also holds outside");
    }

    @Test
    void constructorChecksTheCapturedContentsOfAnArray() {
        for (int count : List.of(1, 2000)) {
            List<Even> all = new ArrayList<>();
            while (all.size() < count) {
                all.add(new Even(new byte[1]));
            }
            all.get(count - 1).bytes()[0]++;
            SnapshotSource snapshot = snapshot(items(all, List.of()), 1);
            all.get(count - 1).bytes()[0]++;
            assertThatThrownBy(() -> StateHolder.text(snapshot))
                    .hasMessageContaining("Items.byId[" + (count - 1) + "]")
                    .hasMessageContaining("odd");
        }
    }

    @Test
    void constructorThatErasesItsArgumentLeavesTheStateAlone() throws IOException {
        List<Erasing> all =
                List.of(
                        new Erasing(new ArrayList<>(), new byte[] {1}),
                        new Erasing(new ArrayList<>(), new byte[] {1}));
        Items restored = restored(items(all, List.of()), 1);
        assertThat(all).allSatisfy(each -> assertThat(each.key()).containsExactly(1));
        assertThat(restored.byId().values())
                .allSatisfy(each -> assertThat(((Erasing) each).key()).containsExactly(1));
    }

    record Pair(byte[] a, byte[] b, byte[] c) {}

    record NextPair(String a, byte[] b, byte[] c) {}

    /** Every release must read these bytes. */
    @Test
    void marksAreWhitespaceAndApplyOnlyToTheirOwnValue() throws IOException {
        byte[] shared = {1};
        String mark = "\r\t\r\t\r\t\r";
        String written = StateHolder.of(new Pair(shared, new byte[] {2}, shared)).json();
        assertThat(written)
                .isEqualTo(
                        "{\"a\"" + mark + ":\"AQ==\",\"b\":\"Ag==\",\"c\"" + mark + ":\"AQ==\"}");

        NextPair next = formatOf(new NextPair("", shared, shared)).decode(Payload.of(written));
        assertThat(next.b()).containsExactly(2);
        assertThat(next.c()).containsExactly(1);
        Pair unmarked =
                formatOf(new Pair(shared, shared, shared))
                        .decode(Payload.of(written.replace(mark, "\r\n\t")));
        assertThat(unmarked.a()).isEqualTo(unmarked.c()).isNotSameAs(unmarked.c());
    }
}
