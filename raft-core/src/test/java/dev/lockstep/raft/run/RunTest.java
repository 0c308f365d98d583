package dev.lockstep.raft.run;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import java.util.List;
import org.junit.jupiter.api.Test;

class RunTest {
    private final Run run = Runs.commands(2, 7, "one", "", "three", "4");
    private final List<Entry> plain =
            List.of(entry(7, "one"), entry(8, ""), entry(9, "three"), entry(10, "4"));

    private static Entry entry(long index, String payload) {
        return new Entry(2, index, EntryKind.COMMAND, 100, Payload.of(payload));
    }

    @Test
    void runIsAnOrdinaryList() {
        assertThat(run).isEqualTo(plain).hasSameHashCodeAs(plain).hasToString(plain.toString());
        assertThat(run.weightBytes()).isEqualTo(plain.stream().mapToLong(Entry::weightBytes).sum());
        assertThatThrownBy(() -> run.get(4)).isInstanceOf(IndexOutOfBoundsException.class);
        assertThatThrownBy(() -> run.between(7, 8).get(2))
                .isInstanceOf(IndexOutOfBoundsException.class);
    }

    @Test
    void everyPartHasItsEntriesBeforeAndAfterCompaction() {
        for (int from = 0; from < 4; from++) {
            for (int to = from + 1; to <= 4; to++) {
                Run part = run.between(7 + from, 6 + to);
                assertThat(part).isEqualTo(plain.subList(from, to));
                assertThat(part.compact()).isEqualTo(plain.subList(from, to));
                assertThat(Runs.isCompact(part.compact())).isTrue();
                assertThat(Runs.isCompact(part)).isEqualTo(to - from == 1 || to - from == 4);
            }
        }
    }

    @Test
    void wholeRunIsNotCopied() {
        assertThat(run.compact()).isSameAs(run);
        assertThat(run.between(1, 99)).isSameAs(run);
    }

    @Test
    void countWithinStopsBeforeTheFirstEntryThatExceedsTheLimit() {
        for (int count = 1; count <= 4; count++) {
            assertThat(run.countWithin(run.weightBytes(count))).isEqualTo(count);
            assertThat(run.countWithin(run.weightBytes(count) - 1)).isEqualTo(count - 1);
        }
    }

    @Test
    void witnessGetsEachPosition() {
        assertThat(run.forWitness()).isEqualTo(plain.stream().map(Entry::forWitness).toList());
    }

    @Test
    void severalRunsFormOneList() {
        Entries joined = Entries.join(run.between(7, 7), run.between(8, 9), run.between(10, 10));
        assertThat(joined).isEqualTo(plain);
        assertThat(joined.lastIndex()).isEqualTo(10);
        assertThat(Entries.of(plain).weightBytes()).isEqualTo(joined.weightBytes());
    }

    @Test
    void splitRefusesOffsetsThatDoNotCoverThePayloadInOrder() {
        Entry joined =
                entry(7, plain.stream().map(each -> each.payload().asString()).collect(joining()));
        assertThat(Run.split(joined, new int[] {0, 3, 3, 8, 9}))
                .isEqualTo(plain)
                .allMatch(each -> Runs.isCompact(each.payload()));
        for (int[] bad : new int[][] {{0}, {1, 9}, {0, 8}, {0, 5, 3, 9}, {0, -1, 9}, {0, 10, 9}}) {
            assertThatThrownBy(() -> Run.split(joined, bad))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> Run.split(entry(Long.MAX_VALUE, "ab"), new int[] {0, 1, 2}))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
