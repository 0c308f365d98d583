package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StoreFullException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A store on a real file system that fills up. It needs the right to mount one. */
@Tag("slow")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FullVolumeTest {
    private static final int PAGE_BYTES = 4096;
    private static final int ROW_BYTES = 100_000;

    @TempDir Path volume;
    @TempDir Path elsewhere;
    private final SplittableRandom random = new SplittableRandom(1);
    private boolean mounted;
    private ScriptedMachine machine;

    private interface Call {
        void run() throws IOException;
    }

    @BeforeEach
    void mount() throws Exception {
        mounted = succeeds("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", volume.toString());
        assumeTrue(mounted, "no small file system can be mounted here");
        machine = new ScriptedMachine(volume.resolve("store"), RocksMemory.ofBytes(8 << 20));
    }

    @AfterEach
    void unmount() throws Exception {
        if (mounted) {
            try {
                machine.close();
            } finally {
                assertThat(succeeds("umount", "-l", volume.toString())).isTrue();
            }
        }
    }

    @Test
    void commitFailsInsteadOfWaitingForAFlush() throws Exception {
        machine.open();
        fill(0);
        long rows = writeUntilFull(false);
        assertThatThrownBy(machine::sync).isInstanceOf(StoreFullException.class);
        assertThatThrownBy(() -> machine.checkpoint(volume.resolve("checkpoint")))
                .isInstanceOf(IOException.class);

        assertResumesWith(rows);
    }

    @Test
    void heldRowsStayReadableAndAreWrittenOnceThereIsSpace() throws Exception {
        machine.open();
        machine.store("a", 1);
        fill(0);
        assertThatThrownBy(machine::sync).isInstanceOf(StoreFullException.class);
        assertThatThrownBy(() -> machine.store("b", 1)).isInstanceOf(StoreFullException.class);

        assertThat(machine.store.batch().database().held.bytes()).isPositive();
        assertThat(machine.contents()).isEqualTo("a,b");
        var query = machine.prepareQuery(Payload.EMPTY);
        assertThat(query.run().asString()).isEqualTo("a,b");
        query.close();
        assertResumesWith(2);
    }

    @Test
    void commitFailsInsteadOfWaitingForACompaction() throws Exception {
        machine =
                new ScriptedMachine(
                        volume.resolve("store"),
                        RocksSettings.defaults()
                                .withMemory(RocksMemory.ofBytes(8 << 20))
                                .withOption("level0_slowdown_writes_trigger", "4")
                                .withOption("level0_stop_writes_trigger", "4"));
        machine.open();
        for (long key = 0; key < 200; key++) {
            put(key * 1000);
            machine.commit(List.of());
        }
        machine.sync();
        fill(15 << 20); // enough for many flushes, but not to merge them with the other rows
        long rows = 200 + writeUntilFull(true);
        assertThatThrownBy(() -> machine.commit(List.of())).hasMessageContaining("compaction");

        assertResumesWith(rows);
    }

    @Test
    void purgeIsCompactedOnlyOnceTheRewriteFits() throws Exception {
        machine.open();
        LongStream.range(0, 50).forEach(this::put);
        machine.commit(List.of());
        machine.sync();
        fill(2 << 20);
        for (long id = 0; id < 50; id += 2) {
            Payload key = Payload.of(id);
            machine.run(tx -> tx.delete(key));
            machine.run(tx -> tx.put(ScriptedMachine.TEXT, "receipt " + key, ""));
        }
        machine.commit(List.of());
        machine.sync();
        DeletedRowsTest.awaitChecks();

        put(1);
        machine.commit(List.of());
        machine.sync();
        DeletedRowsTest.awaitChecks();
        assertThat(Files.readString(volume.resolve("store/db-0/LOG"))).doesNotContain("No space");
        assertThat(machine.storeFindings())
                .singleElement()
                .matches(
                        finding -> finding.isAlarm() && finding.message().contains("deleted rows"));

        free();
        long freeBytes = volume.toFile().getUsableSpace();
        machine.sync();
        await().until(() -> volume.toFile().getUsableSpace() > freeBytes + (2 << 20));
        await().until(() -> machine.storeFindings().isEmpty());
    }

    @Test
    void purgeNeedsFreeSpaceOnlyForItsSurvivors() throws Exception {
        machine.open();
        LongStream.range(0, 200).forEach(this::put);
        machine.commit(List.of());
        machine.sync();
        fill(10 << 20);
        for (long id = 10; id < 200; id++) {
            Payload key = Payload.of(id);
            machine.run(tx -> tx.delete(key));
            machine.run(tx -> tx.put(ScriptedMachine.TEXT, "receipt " + key, ""));
        }
        machine.commit(List.of());
        machine.sync();

        await().until(() -> volume.toFile().getUsableSpace() > 25 << 20);
    }

    /** The table files fit, and the manifest fails when it needs another page. */
    @Test
    void syncIsRepeatedAfterAFailedWriteOfTheManifest() throws Exception {
        machine.open();
        assumeTrue(succeeds("fallocate", "-n", "-l", "4M", volume + "/store/db-0/LOG"));
        long rows = 0;
        String failure = "";
        while (!failure.contains("MANIFEST")) {
            String row = "row" + ++rows;
            repeat(() -> machine.store(row, 1)); // a compaction may have met the full volume
            if (manifestBytes() % PAGE_BYTES < PAGE_BYTES - 200) {
                repeat(machine::sync);
                continue;
            }
            fill(2 * PAGE_BYTES); // for the table files of the rows and of the notes
            try {
                machine.sync();
                free();
            } catch (StoreFullException e) {
                failure = e.getMessage();
                free();
                repeat(machine::sync);
            }
        }
        machine.open();
        assertThat(machine.contents().split(",")).hasSize((int) rows);
    }

    @Test
    void openRestoreAndClearSucceedOnceThereIsSpace() throws Exception {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (var source = ScriptedMachine.opened(elsewhere.resolve("store"))) {
            source.store("restored", 1);
            SnapshotSource snapshot = source.snapshot();
            snapshot.writeTo(new DataOutputStream(packed));
            snapshot.close();
        }
        withGrowingSpace(machine::open);
        machine.store("old", 1);
        machine.sync();
        withGrowingSpace(machine::open);
        assertThat(machine.contents()).isEqualTo("old");

        withGrowingSpace(
                () ->
                        machine.restore(
                                new DataInputStream(
                                        new ByteArrayInputStream(packed.toByteArray()))));
        Call commit = () -> machine.commit(List.of(new Note(2, Payload.EMPTY)));
        fill(0);
        assertThatThrownBy(commit::run).isInstanceOf(StoreFullException.class);
        free();
        repeat(commit);
        assertThat(machine.open()).extracting(Note::key).containsExactly(2L);
        assertThat(machine.contents()).isEqualTo("restored");

        withGrowingSpace(machine::clear);
        assertThat(machine.open()).isEmpty();
    }

    @Test
    void fullStoreClosesAndKeepsWhatWasSynced() throws Exception {
        machine.open();
        machine.store("synced", 1);
        machine.sync();
        fill(0);
        long unusedRows = writeUntilFull(false);
        machine.close();

        free();
        machine = ScriptedMachine.opened(volume.resolve("store"));
        assertThat(machine.contents()).isEqualTo("synced");
    }

    @Test
    void storeMatchesTheModelThroughAFullDisk() throws Exception {
        ModelReplica replica = new ModelReplica(machine, 1);
        Runnable commands = () -> IntStream.range(0, 50).forEach(each -> replica.applyNext());
        commands.run();
        fill(0);
        assertThatThrownBy(replica::sync).isInstanceOf(StoreFullException.class);
        commands.run();
        assertThatThrownBy(replica::sync).isInstanceOf(StoreFullException.class);
        commands.run();
        free();
        repeat(replica::sync);
        replica.crash();
        replica.checkHash();
    }

    private long manifestBytes() throws IOException {
        Path database = volume.resolve("store/db-0");
        return Files.size(database.resolve(Files.readString(database.resolve("CURRENT")).strip()));
    }

    /** Returns the number of new rows, including those of the commit that failed. */
    private long writeUntilFull(boolean syncs) throws IOException {
        for (long rows = 2; ; rows += 2) {
            put(rows + 1);
            put(198_999 - rows);
            try {
                machine.commit(List.of());
                if (syncs) {
                    machine.sync();
                }
            } catch (StoreFullException e) {
                return rows;
            }
        }
    }

    private void assertResumesWith(long rows) throws Exception {
        free();
        repeat(() -> machine.commit(List.of()));
        repeat(machine::sync);
        machine.open();
        machine.run(tx -> assertThat(tx.scan(Table.RAW).count()).isEqualTo(rows));
    }

    private void put(long key) {
        byte[] value = new byte[ROW_BYTES];
        random.nextBytes(value);
        machine.run(tx -> tx.put(Payload.of(key), Payload.wrap(value)));
    }

    /** Lets each write of a call fail in turn. */
    private void withGrowingSpace(Call call) throws IOException {
        for (long pages = 0; ; pages++) {
            fill(pages * PAGE_BYTES);
            try {
                call.run();
                assertThat(pages).as("pages needed").isPositive();
                return;
            } catch (StoreFullException e) {
                assertThat(pages).as(e.toString()).isLessThan(100);
            } finally {
                free();
            }
        }
    }

    /** Retries while the store is full. RocksDB looks for free space every 5 s. */
    private static void repeat(Call call) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .atMost(Duration.ofSeconds(50))
                .ignoreException(StoreFullException.class)
                .until(
                        () -> {
                            call.run();
                            return true;
                        });
    }

    private void fill(long freeBytes) throws IOException {
        byte[] piece = new byte[1 << 20];
        try (var out =
                Files.newOutputStream(
                        volume.resolve("other"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE)) {
            long left;
            while ((left = volume.toFile().getUsableSpace() - freeBytes) > 0) {
                out.write(piece, 0, (int) Math.min(piece.length, left));
            }
        }
    }

    private void free() throws IOException {
        Files.delete(volume.resolve("other"));
    }

    private static boolean succeeds(String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException noSuchProgram) {
            return false;
        }
    }
}
