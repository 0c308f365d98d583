package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.runtime.backup.RecoveredHistory;
import dev.lockstep.raft.spi.Note;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decodes the notes of a durable state machine for tools, which use a store without a host. */
public final class StoreNotes {
    private final PositionNote position;
    private final SessionResultNotes results = new SessionResultNotes();

    /**
     * Decodes all notes of a store.
     *
     * @throws IllegalArgumentException if one is malformed, or the position is missing
     */
    public StoreNotes(List<Note> notes) {
        PositionNote found = null;
        for (Note note : notes) {
            Payload value = note.value();
            if (value != null && note.key() == DurableMachineState.POSITION_KEY) {
                found = PositionNote.decode(value);
            } else if (value != null) {
                results.load(note.key(), value);
            }
        }
        if (found == null) {
            throw new IllegalArgumentException("the position note is missing");
        }
        position = found;
    }

    /** Returns the index of the last entry that a store or a commit with these notes includes. */
    public static long indexIn(List<Note> notes) {
        List<Note> position =
                notes.stream().filter(n -> n.key() == DurableMachineState.POSITION_KEY).toList();
        return new StoreNotes(position).reached().index();
    }

    /** Returns the last entry that the state includes. */
    public LogPosition reached() {
        return position.reached();
    }

    /** Returns whether this replica wrote the notes, or the one from which it was recovered. */
    public boolean belongTo(GroupId group, RecoveredReplica replica) {
        Founding founding = replica.founding();
        return position.groupKey() == group.key()
                && (position.incarnation().equals(replica.id().incarnation())
                        || (founding != null
                                && RecoveredHistory.continues(
                                        founding.uuid(), position.incarnation())));
    }

    /** Removes and returns the stored result of a session command, if there is one. */
    public @Nullable Payload takeResult(Entry entry) {
        return results.take(entry.index());
    }
}
