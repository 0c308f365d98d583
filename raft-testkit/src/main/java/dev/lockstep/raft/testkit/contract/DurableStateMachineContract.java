package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.contract.OpenStore.Contents;
import dev.lockstep.raft.testkit.contract.StoreHistory.Batch;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a {@link DurableStateMachine} by crashing and reopening it at each step of commit, sync,
 * restore and clear. Extend it in a JUnit Jupiter test.
 *
 * <p>A crash is a copy, in memory, of the running store's files, so configure small files. The copy
 * includes the operating system's cache, so these tests cannot find a missing fsync.
 */
public abstract class DurableStateMachineContract {
    /** Creates the tests. */
    protected DurableStateMachineContract() {}

    /**
     * Creates a state machine, without calling its {@code open}.
     *
     * @param directory the place for all of its files; empty, or as an earlier instance left it
     */
    protected abstract DurableStateMachine machine(Path directory) throws Exception;

    /**
     * Returns a command that changes the state. Use few keys, so that commands depend on earlier
     * ones.
     */
    protected abstract Payload command(RandomGenerator random);

    /** Returns queries that together show everything that the commands change. */
    protected abstract List<Payload> queries();

    /** Releases a state machine's files. The default closes it if it is {@link AutoCloseable}. */
    protected void close(DurableStateMachine machine) throws Exception {
        if (machine instanceof AutoCloseable closeable) {
            closeable.close();
        }
    }

    /**
     * Returns whether a commit changes several files under a journal that it then removes. The
     * tests cannot see such a journal, and so must not crash between those files. The default is
     * false.
     */
    protected boolean commitsThroughJournal() {
        return false;
    }

    @Test
    final void readsSeeTheOpenBatch(@TempDir Path root) throws Exception {
        StoreHistory history = history(root);
        try (OpenStore store = open(root)) {
            for (Batch batch : history.batches()) {
                for (int i = 0; i < batch.commands().size(); i++) {
                    assertEquals(
                            batch.responses().get(i),
                            store.apply(batch.commands().get(i)),
                            "apply() must be deterministic and see the uncommitted commands of its batch");
                    assertEquals(
                            batch.views().get(i),
                            store.view(),
                            "queries and hashes must see the uncommitted commands of the batch");
                }
                store.commit(batch.contents().notes(), () -> {});
                assertEquals(
                        batch.contents(), store.contents(), "commit() must keep the whole batch");
            }
        }
    }

    @Test
    final void openReturnsTheLastCommit(@TempDir Path root) throws Exception {
        String rule = "open() must return the notes and load the state of the last commit";
        StoreHistory history = history(root);
        Contents last = history.empty();
        for (Batch batch : history.batches()) {
            try (OpenStore store = open(root)) {
                assertEquals(last, store.contents(), rule);
                batch.commands().forEach(store::apply);
                store.open();
                assertEquals(last, store.contents(), "open() must discard uncommitted changes");
                store.run(batch);
                store.machine.sync();
                last = batch.contents();
            }
        }
        try (OpenStore store = open(root)) {
            assertEquals(last, store.contents(), rule);
            last = withPositionOnly(last);
            store.commit(last.notes(), () -> {});
            store.machine.sync();
        }
        assertStored(root, last, "commit() must store the notes of a batch without commands");
    }

    @Test
    final void crashLosesOnlyWholeUnsyncedCommits(@TempDir Path root) throws Exception {
        StoreHistory history = history(root);
        CrashPoints crashes =
                new CrashPoints(this, directory(root), store -> resume(store, history));
        try (OpenStore store = open(root)) {
            crashes.sync(store, history.empty());
            for (Batch batch : history.batches()) {
                boolean syncs = batch.equals(history.batch(0));
                batch.commands().forEach(store::apply);
                if (syncs) {
                    store.machine.sync();
                }
                crashes.add("after apply(), which must store nothing before commit()");
                crashes.commit(store, batch.contents(), syncs);
            }
            crashes.sync(store, store.contents());
        }
        crashes.verify();
    }

    /** Applies the batches that a crash has lost. */
    private static void resume(OpenStore store, StoreHistory history) throws IOException {
        List<Batch> batches = history.batches();
        int last = batches.stream().map(Batch::contents).toList().indexOf(store.contents());
        for (Batch batch : batches.subList(last + 1, batches.size())) {
            store.run(batch);
            store.machine.sync();
            store.open();
            assertEquals(
                    batch.contents(), store.contents(), "commits after a crash must be stored");
        }
    }

    @Test
    final void restoreTakesEffectAtItsCommit(@TempDir Path root) throws Exception {
        String rule = " restore(), which must leave the old state or an empty store until commit()";
        StoreHistory history = history(root);
        byte[] snapshot = snapshot(root, history, false);
        Contents restored = withPositionOnly(history.batch(1).contents());
        CrashPoints crashes =
                new CrashPoints(this, directory(root), store -> install(store, snapshot, restored));
        try (OpenStore store = open(root)) {
            store.run(StoreHistory.of(this, root.resolve("other"), 2).batch(0));
            crashes.sync(store, store.contents());
            crashes.allow(history.empty());
            store.restore(snapshot, offset -> crashes.add("at byte " + offset + " of" + rule));
            crashes.add("after" + rule);
            store.machine.sync();
            crashes.add("after a sync() that followed" + rule);
            crashes.commit(store, restored, true);
            assertEquals(restored, store.contents(), "restore() must replace the whole state");
            crashes.sync(store, restored);
            store.run(history.batch(2));
            crashes.sync(store, history.batch(2).contents());
        }
        crashes.verify();
    }

    @Test
    final void cancelledRestoreCanBeRepeated(@TempDir Path root) throws Exception {
        StoreHistory history = history(root);
        byte[] snapshot = snapshot(root, history, false);
        try (OpenStore store = open(root)) {
            store.run(history.batch(0));
            store.machine.sync();
            assertThrows(
                    Exception.class,
                    () ->
                            store.restore(
                                    snapshot,
                                    offset -> {
                                        if (offset >= snapshot.length / 2) {
                                            throw new IOException("the replica has closed");
                                        }
                                    }),
                    "restore() must fail if its stream does");
            store.open();
            Contents found = store.contents();
            assertEquals(
                    found.notes().isEmpty() ? history.empty() : history.batch(0).contents(),
                    found,
                    "a failed restore() must leave the old state or an empty store");
            install(store, snapshot, withPositionOnly(history.batch(1).contents()));
        }
    }

    @Test
    final void snapshotIgnoresLaterCommits(@TempDir Path root) throws Exception {
        String rule = "snapshot() must capture a view that later commits do not change";
        StoreHistory history = history(root);
        byte[] snapshot = assertDoesNotThrow(() -> snapshot(root, history, true), rule);
        try (OpenStore store = open(root)) {
            assertDoesNotThrow(
                    () -> install(store, snapshot, withPositionOnly(history.batch(1).contents())),
                    rule);
        }
    }

    @Test
    final void checkpointFilesNeverChange(@TempDir Path root) throws Exception {
        StoreHistory history = history(root);
        try (OpenStore source = new OpenStore(this, root.resolve("source"));
                OpenStore store = open(root)) {
            Assumptions.assumeTrue(
                    source.machine instanceof CheckpointStateMachine,
                    "the store has no checkpoints");
            CheckpointStateMachine sender = (CheckpointStateMachine) source.machine;
            Path checkpoint =
                    Files.createDirectories(sender.checkpointDirectory()).resolve("contract");
            source.run(history.batch(0));
            sender.checkpoint(checkpoint);
            DirectoryImage files = DirectoryImage.of(checkpoint);
            source.run(history.batch(1));
            sender.sync();
            assertEquals(
                    List.of(),
                    files.changes(DirectoryImage.of(checkpoint)),
                    "checkpoint() must copy the files that later commits change");

            ((CheckpointStateMachine) store.machine).restoreCheckpoint(checkpoint);
            store.commit(withPositionOnly(history.batch(0).contents()).notes(), () -> {});
            store.run(history.batch(1));
            store.machine.sync();
            assertEquals(
                    List.of(),
                    files.changes(DirectoryImage.of(checkpoint)),
                    "restoreCheckpoint() must copy the files that later commits change");
            DirectoryImage.delete(checkpoint);
        }
        assertStored(
                root,
                history.batch(1).contents(),
                "a restored store must need neither its checkpoint nor the notes in it");
    }

    @Test
    final void clearRemovesTheStateAndTheNotes(@TempDir Path root) throws Exception {
        StoreHistory history = history(root);
        CrashPoints crashes =
                new CrashPoints(this, directory(root), store -> resume(store, history));
        try (OpenStore store = open(root)) {
            store.run(history.batch(0));
            crashes.sync(store, store.contents());
            crashes.allow(history.empty());
            store.machine.clear();
            assertEquals(history.empty().view(), store.view(), "clear() must reset the state");
            crashes.add("during clear(), which must remove the state and the notes together");
            crashes.sync(store, history.empty());
        }
        crashes.verify();
    }

    /** Returns another store's snapshot after two batches, optionally written after the third. */
    private byte[] snapshot(Path root, StoreHistory history, boolean writesLate) throws Exception {
        try (OpenStore source = new OpenStore(this, root.resolve("source"))) {
            source.run(history.batch(0));
            source.run(history.batch(1));
            SnapshotSource snapshot = source.machine.snapshot();
            try {
                if (writesLate) {
                    source.run(history.batch(2));
                    source.machine.sync();
                }
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                snapshot.writeTo(new DataOutputStream(bytes));
                return bytes.toByteArray();
            } finally {
                snapshot.close();
            }
        }
    }

    private static void install(OpenStore store, byte[] snapshot, Contents expected)
            throws IOException {
        store.restore(snapshot, offset -> {});
        store.commit(expected.notes(), () -> {});
        assertEquals(expected, store.contents(), "restore() must reproduce the captured state");
    }

    private static Contents withPositionOnly(Contents contents) {
        return new Contents(contents.view(), Map.of(0L, Payload.of(0)));
    }

    private void assertStored(Path root, Contents expected, String rule) throws Exception {
        try (OpenStore store = open(root)) {
            assertEquals(expected, store.contents(), rule);
        }
    }

    private StoreHistory history(Path root) throws Exception {
        return StoreHistory.of(this, root.resolve("reference"), 1);
    }

    private OpenStore open(Path root) throws Exception {
        return new OpenStore(this, directory(root));
    }

    private static Path directory(Path root) {
        return root.resolve("store");
    }
}
