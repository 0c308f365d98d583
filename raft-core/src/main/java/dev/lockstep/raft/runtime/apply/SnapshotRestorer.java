package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.StoreFullException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Replaces the applied state with a snapshot. Runs on the apply thread. */
final class SnapshotRestorer {
    private final GroupId group;
    private final SnapshotStrategy snapshots;
    private final @Nullable DurableMachineState durable;
    private final AppliedState state;
    private final LongCalls calls;
    private @Nullable StoreFullException refusal;

    SnapshotRestorer(
            GroupId group,
            SnapshotStrategy snapshots,
            @Nullable DurableMachineState durable,
            AppliedState state,
            LongCalls calls) {
        this.group = group;
        this.snapshots = snapshots;
        this.durable = durable;
        this.state = state;
        this.calls = calls;
    }

    /** Returns why the restore must be repeated once the store has space, or null. */
    @Nullable StoreFullException refusal() {
        return refusal;
    }

    /** Returns the fault that has left the state unknown, or null on success or refusal. */
    @Nullable Fault restore(SnapshotMeta meta) {
        try {
            if (durable != null && durable.repeatRefusedCommit()) {
                return null;
            }
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            return notRestored(meta.position().toString(), e);
        }
        try {
            List<SnapshotId> all = snapshots.list();
            for (SnapshotId id : all) {
                if (id.position().equals(meta.position())) {
                    Fault fault = restore(open(id), id);
                    // An interrupted read says nothing about the file.
                    if (fault != null
                            && fault.code() == Fault.Code.SNAPSHOT_CORRUPT
                            && !calls.isCancelled()) {
                        snapshots.setAside(id.position());
                    }
                    return fault;
                }
            }
            return new Fault(
                    Fault.Code.SNAPSHOT_CORRUPT,
                    "the snapshot at "
                            + meta.position()
                            + " of group "
                            + group
                            + " has disappeared, and it held this replica's state. Open the "
                            + "group again to find out what can be recovered.");
        } catch (Throwable e) {
            return unreadable(meta.position().toString(), e);
        }
    }

    private InputStream open(SnapshotId id) throws IOException {
        return isInStore(id) ? snapshots.openSessions(id) : snapshots.open(id);
    }

    /** Returns whether a durable store already includes a snapshot. */
    private boolean isInStore(SnapshotId id) {
        return durable != null && durable.canReplayFrom(id.position().index());
    }

    private @Nullable Fault restore(InputStream file, SnapshotId id) {
        SnapshotReader reader = null;
        try (InputStream in = new BufferedInputStream(file, 1 << 16)) {
            reader = new SnapshotReader(in, "snapshot " + id + " of group " + group);
            state.restore(new AppliedState().save()); // frees the old sessions before the read
            state.restore(Payload.wrap(reader.section(SnapshotSection.REPLICATED).readAllBytes()));
            if (durable != null && isInStore(id)) {
                return durable.checkData(group, calls, false);
            }
            if (reader.meta().byReference()) {
                return missingStore(id);
            }
            if (durable != null) {
                durable.clearObsolete();
            }
            InputStream section = calls.untilCancelled(reader.section(SnapshotSection.APPLICATION));
            AtomicBoolean streamed = new AtomicBoolean();
            calls.run(() -> streamed.set(snapshots.restore(id, section)));
            if (streamed.get()) {
                reader.finish();
            }
            if (durable != null) {
                Fault unreadable = durable.checkData(group, calls, true);
                if (unreadable != null) {
                    return unreadable; // without a commit, the old store stays
                }
                durable.restored(id.position());
            }
            return null;
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            StorageException corruption = reader == null ? null : reader.damage();
            if (corruption != null || e instanceof StorageException) {
                return unreadable(
                        id.toString(), corruption != null ? corruption : (StorageException) e);
            }
            return notRestored(id.toString(), e);
        }
    }

    private @Nullable Fault notRestored(String id, Throwable e) {
        if (durable != null && e instanceof StoreFullException full) {
            refusal = full;
            return null;
        } else if (durable != null) {
            durable.failed(e);
        }
        return new Fault(
                Fault.Code.STATE_MACHINE_FAILED,
                "the state machine of group "
                        + group
                        + " could not restore snapshot "
                        + id
                        + ": "
                        + Throwables.text(e)
                        + ". The snapshot is intact but was not loaded, so this replica has"
                        + " stopped. Fix the state machine and open the group again.");
    }

    private Fault missingStore(SnapshotId id) {
        return new Fault(
                Fault.Code.STATE_MISMATCH,
                "snapshot "
                        + id
                        + " of group "
                        + group
                        + " holds no state: it refers to the store of a durable state machine, "
                        + "and this state machine does not have that data. Nothing was changed,"
                        + " and this replica has stopped. Open it with the original state "
                        + "machine and its store"
                        + ApplyFaults.RESET_ADVICE);
    }

    private Fault unreadable(String which, Throwable e) {
        JvmErrors.rethrow(e);
        Fault known =
                e instanceof StorageException named
                        ? named.fault()
                        : new Fault(
                                Fault.Code.STORAGE_FAILED,
                                "snapshot "
                                        + which
                                        + " of group "
                                        + group
                                        + " cannot be read: "
                                        + Throwables.text(e)
                                        + ".");
        String advice =
                known.code() == Fault.Code.STORAGE_FAILED
                        ? " Check the disk, then open the group again to retry the read."
                        : " When reopened, it replays its log if the log is complete. "
                                + "Otherwise it asks the other members for a snapshot, and "
                                + "still votes while it waits.";
        return new Fault(
                known.code(),
                known.message()
                        + " The snapshot held the state of group "
                        + group
                        + ", so this replica has stopped."
                        + advice);
    }
}
