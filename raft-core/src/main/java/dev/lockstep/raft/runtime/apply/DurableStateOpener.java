package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.InitialStore;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.backup.RecoveredHistory;
import dev.lockstep.raft.runtime.checkpoint.CheckpointStrategy;
import dev.lockstep.raft.runtime.strategy.StreamStrategy;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Opens a durable state machine and checks that its store matches the replica's log.
 *
 * <p>A correct store never ends before a snapshot by reference, which is taken after a sync of the
 * store. It never ends after the log, because only durable entries are applied. It can end before a
 * full snapshot that was fetched but not yet restored.
 *
 * <p>The store's {@link PositionNote} must be of this incarnation, and its position must be in the
 * log, at or after the latest snapshot. A mismatch fails with {@code STATE_MISMATCH} or {@code
 * LOG_REVERTED} and changes nothing. A store that ends before a full snapshot is restored from it
 * instead.
 *
 * <p>A replica that was reset after corruption clears its store, but only once it has data to
 * replace it, because the store may be the last copy. Until then even local reads fail.
 */
public final class DurableStateOpener {
    private final GroupId group;
    private final RecoveredReplica recovered;
    private final DurableStateMachine machine;
    private @Nullable CheckpointStrategy checkpoints;

    public DurableStateOpener(
            GroupId group, RecoveredReplica recovered, DurableStateMachine machine) {
        this.group = group;
        this.recovered = recovered;
        this.machine = machine;
    }

    /** Opens the store like {@link #open()}, and chooses the strategy for its snapshots. */
    public DurableMachineState open(SnapshotStore snapshots) throws IOException {
        if (!(machine instanceof CheckpointStateMachine files)) {
            DurableMachineState state = open();
            state.setStrategy(new StreamStrategy(group, snapshots, machine));
            return state;
        }
        CheckpointStrategy found = new CheckpointStrategy(group, snapshots, files);
        checkpoints = found;
        DurableMachineState state = open();
        found.deleteLeftovers();
        state.setStrategy(found);
        return state;
    }

    /**
     * Opens the store. Called on the apply thread.
     *
     * @throws StorageException if the store does not match the log
     * @throws IOException if the state machine throws it
     */
    public DurableMachineState open() throws IOException {
        List<Note> notes = machine.open();
        PositionNote stored = positionIn(notes);
        if (stored != null && isOfSurvivor(stored)) {
            stored =
                    new PositionNote(
                            group.key(),
                            recovered.id().incarnation(),
                            stored.reached(),
                            stored.resultsFrom());
        }
        if (stored != null && !stored.incarnation().equals(recovered.id().incarnation())) {
            if (recovered.beganAnew() == null || stored.groupKey() != group.key()) {
                throw mismatch(
                        "it belongs to group key "
                                + stored.groupKey()
                                + ", incarnation "
                                + stored.incarnation());
            }
            // The replica was reset, so the state built from the old log is obsolete.
            stored = null;
        }
        if (stored != null) {
            check(stored, recovered.snapshot());
            if (needsRebuild(stored)) {
                stored = null;
            }
        }
        if (stored == null) {
            stored =
                    new PositionNote(
                            group.key(), recovered.id().incarnation(), LogPosition.ZERO, 0);
            check(stored, recovered.snapshot());
            DurableMachineState state =
                    new DurableMachineState(
                            machine, stored, new SessionResultNotes(), !notes.isEmpty());
            if (notes.isEmpty() && recovered.snapshot() == null) {
                state.setInitialStore(describeNewStore());
            }
            return state;
        }
        return new DurableMachineState(machine, stored, resultsIn(notes), false);
    }

    /** Returns whether this replica was recovered from the one that wrote the note. */
    private boolean isOfSurvivor(PositionNote stored) {
        Founding founding = recovered.founding();
        return founding != null
                && stored.groupKey() == group.key()
                && founding.initial().isVoter(recovered.id())
                && RecoveredHistory.continues(founding.uuid(), stored.incarnation());
    }

    private InitialStore describeNewStore() throws IOException {
        Founding founding = recovered.founding();
        boolean hasData = machine.hasExistingData();
        if (hasData && founding != null && !expectsData(founding)) {
            throw mismatch("it holds existing data, but the group was bootstrapped without it");
        }
        return founding != null && founding.complete()
                ? InitialStore.UNKNOWN
                : new InitialStore(hasData, initialHash());
    }

    /** Returns whether the store is being adopted, or is a copy of the adopted one. */
    private boolean expectsData(Founding founding) {
        if (founding.initial().learners().contains(recovered.id())) {
            return recovered.lastIndex() == 0;
        }
        return !founding.complete()
                && recovered.lastIndex() <= 1
                && founding.initial().voters().equals(List.of(recovered.id()));
    }

    private OptionalLong initialHash() {
        try {
            return machine.stateHash();
        } catch (RuntimeException e) { // as with a query, no state has changed
            return OptionalLong.empty();
        }
    }

    /**
     * Returns whether the store must be rebuilt from a complete log, because session results were
     * lost with a corrupt snapshot. A replica with a compacted log keeps its store instead: it
     * fetches a snapshot, and the store may be ahead of that.
     */
    private boolean needsRebuild(PositionNote stored) {
        return recovered.snapshot() == null && !recovered.lacksState() && stored.resultsFrom() > 0;
    }

    private @Nullable PositionNote positionIn(List<Note> notes) throws StorageException {
        for (Note note : notes) {
            if (note.key() == DurableMachineState.POSITION_KEY && note.value() != null) {
                try {
                    return PositionNote.decode(note.value());
                } catch (IllegalArgumentException e) {
                    throw mismatch("its position note cannot be read: " + e);
                }
            }
        }
        if (!notes.isEmpty()) {
            throw mismatch("its position note is missing");
        }
        return null;
    }

    private SessionResultNotes resultsIn(List<Note> notes) throws StorageException {
        SessionResultNotes results = new SessionResultNotes();
        for (Note note : notes) {
            if (note.key() != DurableMachineState.POSITION_KEY && note.value() != null) {
                try {
                    results.load(note.key(), note.value());
                } catch (IllegalArgumentException e) {
                    throw mismatch("a note cannot be read: " + e);
                }
            }
        }
        return results;
    }

    private void check(PositionNote stored, @Nullable SnapshotMeta snapshot)
            throws StorageException {
        LogPosition reached = stored.reached();
        LogPosition begin = snapshot == null ? recovered.base() : snapshot.position();
        boolean isReference =
                snapshot != null
                        && snapshot.byReference()
                        && (checkpoints == null || !checkpoints.has(begin));
        if (reached.index() < begin.index() && !isReference) {
            return; // the store will be restored from the snapshot
        }
        if (reached.index() < begin.index()) {
            throw mismatch(
                    "it ends at "
                            + reached
                            + ", but had reported entries up to "
                            + begin
                            + " as durable");
        }
        if (reached.index() > recovered.lastIndex()) {
            throw new StorageException(
                    new Fault(
                            Fault.Code.LOG_REVERTED,
                            "the log of group "
                                    + group
                                    + " on "
                                    + recovered.id()
                                    + " ends at "
                                    + recovered.lastIndex()
                                    + ", but its state machine's store holds "
                                    + reached
                                    + ". The log has reverted to an older state, so this "
                                    + "replica may have lost votes or acknowledged entries. "
                                    + "Nothing was changed, and the replica was not started. "
                                    + "Restart with the directory that this node last used, "
                                    + "never a backup of it. Otherwise remove this node from "
                                    + "the group and add it again with an empty directory and "
                                    + "an empty store."));
        }
        if (recovered.termAt(reached.index()) != reached.term()) {
            throw mismatch(
                    "it ends at "
                            + reached
                            + ", where the log has an entry of term "
                            + recovered.termAt(reached.index()));
        }
        if (stored.resultsFrom() > begin.index() && isReference) {
            throw mismatch(
                    "it holds session results only after index "
                            + stored.resultsFrom()
                            + ", but the newest readable snapshot is at "
                            + begin);
        }
    }

    private StorageException mismatch(String what) {
        return new StorageException(
                new Fault(
                        Fault.Code.STATE_MISMATCH,
                        "the state machine's store for group "
                                + group
                                + " does not match replica "
                                + recovered.id()
                                + ": "
                                + what
                                + ". Nothing was changed, and the replica was not started. Open"
                                + " it with the store that belongs to this directory"
                                + ApplyFaults.RESET_ADVICE));
    }
}
