package dev.lockstep.raft.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Run;
import dev.lockstep.raft.run.Runs;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EntryCacheTest {
    private final EntryCache cache = new EntryCache(0);
    private final List<Entry> model = new ArrayList<>();
    private long last;

    private void add(long term, EntryKind kind, long millis, int bytes) {
        Entry entry = new Entry(term, ++last, kind, millis, Payload.of("x".repeat(bytes)));
        cache.add(entry);
        model.add(entry);
    }

    private void addCommands(int count, int bytes) {
        for (int i = 0; i < count; i++) {
            add(1, EntryKind.COMMAND, 5, bytes);
        }
    }

    private List<Integer> runSizes() {
        Entries all = cache.get(cache.firstIndex(), last);
        assertThat(all).isEqualTo(model);
        return IntStream.range(0, all.runCount()).mapToObj(i -> all.run(i).size()).toList();
    }

    @Test
    void entriesFormOneRunUntilTheyAreRead() {
        addCommands(100, 10);
        assertThat(runSizes()).containsExactly(100);
        addCommands(3, 10);
        assertThat(runSizes()).containsExactly(100, 3);
    }

    @Test
    void runEndsAtAnotherKindTimestampOrTermAndAtALargeEntry() {
        addCommands(2, 10);
        add(1, EntryKind.COMPARE_STATE, 5, 10);
        addCommands(3, 10);
        addCommands(2, 5_000);
        addCommands(4, 10);
        add(1, EntryKind.COMMAND, 6, 10);
        add(2, EntryKind.COMMAND, 6, 10);
        assertThat(runSizes()).containsExactly(2, 1, 3, 1, 1, 4, 1, 1);
    }

    @Test
    void runIsBounded() {
        addCommands(300, 1024 - Entry.OVERHEAD_BYTES);
        assertThat(runSizes()).containsExactly(128, 128, 44);
    }

    @Test
    void cacheMatchesAListAndRetainsNoMoreThanItCounts() {
        SplittableRandom random = new SplittableRandom(1);
        for (int step = 0; step < 20_000; step++) {
            long index = cache.firstIndex() + random.nextInt(-2, model.size() + 2);
            switch (random.nextInt(9)) {
                case 0 -> {
                    cache.dropUpTo(index);
                    model.removeIf(entry -> entry.index() <= index);
                    last = Math.max(last, index);
                }
                case 1 -> {
                    last = Math.clamp(index, 0, last);
                    cache.dropAfter(last);
                    model.removeIf(entry -> entry.index() > last);
                }
                case 2 -> {
                    Run part =
                            Runs.commands(1, last + 1, "a", "", "bc", "y".repeat(200))
                                    .between(last + 1, last + 1 + random.nextInt(4));
                    cache.add(part);
                    model.addAll(part);
                    last = part.lastIndex();
                }
                case 3 -> cache.shrink();
                default -> addCommands(1 + random.nextInt(5), random.nextInt(40));
            }
            assertThat(cache.bytes()).isEqualTo(weightOf(model));
            assertThat(cache.firstIndex()).isEqualTo(last + 1 - model.size());
            if (!model.isEmpty() && random.nextBoolean()) {
                checkRange(random);
            }
        }
    }

    private void checkRange(SplittableRandom random) {
        int from = random.nextInt(model.size());
        List<Entry> range = model.subList(from, random.nextInt(from, model.size()) + 1);
        long first = range.getFirst().index();
        long end = range.getLast().index();
        assertThat(cache.bytes(first, end)).isEqualTo(weightOf(range));
        assertThat(cache.lastWithin(first, last, weightOf(range))).isEqualTo(end);
        assertThat(cache.lastWithin(first, last, weightOf(range) - 1)).isEqualTo(end - 1);
        assertThat(cache.get(first, end)).isEqualTo(range);
        assertThat(cache.get(end)).isEqualTo(range.getLast());
        Entries all = cache.get(cache.firstIndex(), last);
        for (int i = 0; i < all.runCount(); i++) {
            assertThat(Runs.isCompact(all.run(i))).isTrue();
        }
    }

    private static long weightOf(List<Entry> entries) {
        return entries.stream().mapToLong(Entry::weightBytes).sum();
    }
}
