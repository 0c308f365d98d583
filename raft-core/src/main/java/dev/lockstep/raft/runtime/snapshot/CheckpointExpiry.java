package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.apply.StateSnapshots;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.strategy.ExpiringFiles;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Deletes unused checkpoints and abandoned downloads, which keep the space of files that the store
 * has replaced. Its timer runs only while there may be any. Called on the core loop.
 *
 * <p>{@code FileTransferTest} tests this mechanism.
 */
final class CheckpointExpiry {
    private static final Logger LOG = Loggers.of(CheckpointExpiry.class);

    /** The period in election timeouts: as long as a leader waits for a silent receiver. */
    private static final int TIMEOUTS = 60;

    private final SnapshotOwner replica;
    private final ExpiringFiles store;
    private final StateSnapshots applied;
    private final Executor writeLoop;
    private final Executor receiveLoop;
    private final Predicate<SnapshotMeta> sync;
    private boolean isScheduled;
    private boolean wasActive;
    private volatile boolean ended;

    /**
     * Creates an expiry for which {@code sync} syncs the state machine and returns whether it did.
     */
    CheckpointExpiry(
            SnapshotOwner replica,
            ExpiringFiles store,
            StateSnapshots applied,
            Executor writeLoop,
            Executor receiveLoop,
            Predicate<SnapshotMeta> sync) {
        this.replica = replica;
        this.store = store;
        this.applied = applied;
        this.writeLoop = writeLoop;
        this.receiveLoop = receiveLoop;
        this.sync = sync;
    }

    /** Reports the checkpoints of an earlier replica, and starts to expire what it has left. */
    void resume(Consumer<SnapshotMeta> found) {
        if (store.hadFiles()) {
            store.published().forEach(found);
            onActivity();
        }
    }

    /** Reports that files may have been added or abandoned. */
    void onActivity() {
        wasActive = true;
        schedule();
    }

    void close() {
        ended = true;
    }

    private void schedule() {
        if (!isScheduled) {
            isScheduled = true;
            replica.runAfter(
                    () -> replica.post(this::sweep),
                    TIMEOUTS * replica.options().electionTimeout().toNanos());
        }
    }

    private void sweep() {
        if (ended) {
            return;
        }
        isScheduled = false;
        for (ExpiringFiles.Unused unused : store.unused()) {
            // A downloaded checkpoint is the only copy until the store has restored and synced it.
            applied.ifApplied(
                    unused.rest().position().index(),
                    () -> writeLoop.execute(() -> syncAndExpire(unused)));
        }
        if (!wasActive) {
            receiveLoop.execute(() -> delete(store::deleteAbandonedDownloads));
        }
        if (wasActive || replica.isDownloading() || !store.published().isEmpty()) {
            schedule();
        }
        wasActive = false;
    }

    private void syncAndExpire(ExpiringFiles.Unused unused) {
        if (sync.test(unused.rest())) {
            replica.post(
                    () -> {
                        replica.step(
                                new Event.Snapshots(new SnapshotEvent.CopyExpired(unused.rest())));
                        writeLoop.execute(() -> delete(unused.files()));
                    });
        }
    }

    private void delete(Closeable files) {
        try {
            if (!ended) {
                files.close();
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("Could not delete an unused checkpoint", e);
        }
    }
}
