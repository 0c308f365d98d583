package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Deleted rows leave the store without a manual compaction. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DeletedRowsTest {
    private static final Table<Long, String> QUEUE = Table.of("queue", Table.LONG, Table.STRING);

    @TempDir Path root;

    private static void fillAndDrain(ScriptedMachine machine, long from, int rows)
            throws IOException {
        machine.run(
                tx -> LongStream.range(from, from + rows).forEach(id -> tx.put(QUEUE, id, "x")));
        machine.commit(List.of());
        machine.run(tx -> LongStream.range(from, from + rows).forEach(id -> tx.delete(QUEUE, id)));
        machine.commit(List.of());
    }

    private static ConditionFactory awaitBackgroundWork() {
        return await().pollInSameThread()
                .pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(50));
    }

    private long tableFiles() {
        try (Stream<Path> files = Files.list(root.resolve("db-0"))) {
            return files.filter(file -> file.toString().endsWith(".sst")).count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void drainedQueueLeavesNoFileForEachSync() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            for (int round = 0; round < 30; round++) {
                fillAndDrain(machine, round * 10L, 10);
                machine.sync();
            }

            awaitBackgroundWork()
                    .untilAsserted(
                            () -> {
                                machine.sync(); // finds the files that have moved since the last
                                assertThat(tableFiles()).isLessThanOrEqualTo(8);
                            });
            assertThat(machine.hasExistingData()).isFalse();
        }
    }

    @Test
    void busyQueueNeitherFlushesNorRewritesOtherTables() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            machine.run(tx -> tx.put(QUEUE, -1L, "stuck"));
            for (int round = 0; round < 3; round++) {
                for (int poll = 0; poll < 3; poll++) {
                    machine.run(tx -> tx.put(ScriptedMachine.TEXT, "other", "row"));
                    fillAndDrain(machine, (3L * round + poll) * 2_000, 2_000);
                    machine.run(tx -> assertThat(tx.scan(QUEUE)).hasSize(1));
                }
                machine.sync();
            }

            assertThat(tableFiles()).as("one for each sync and column family").isEqualTo(6);
        }
    }
}
