package dev.lockstep.raft.core.log;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a replica has seen an application command of its history. A command counts from
 * the moment it is appended, so a replica that has seen none has acknowledged none.
 *
 * <p>Opening reads the log up to its first command, and a snapshot's header says if the snapshot
 * covers no command.
 */
public final class CommandTracker {
    private final @Nullable Predicate<Entry> isUpkeep;
    private boolean hasSeen;
    private long latestTerm;

    /**
     * Creates a tracker that has seen no command.
     *
     * @param isUpkeep a pure function that selects the commands that do not count, if there are any
     */
    public CommandTracker(@Nullable Predicate<Entry> isUpkeep) {
        this.isUpkeep = isUpkeep;
    }

    public boolean hasSeen() {
        return hasSeen;
    }

    /** Records commands that are not at hand, such as those in a snapshot. */
    public void markSeen() {
        hasSeen = true;
    }

    public void inspect(Entry entry) {
        if (entry.kind() == EntryKind.COMMAND || entry.kind() == EntryKind.SESSION_COMMAND) {
            hasSeen = hasSeen || isUpkeep == null || !isUpkeep.test(entry);
            latestTerm = entry.term();
        }
    }

    /** Returns the term of the command that was inspected last, or 0. */
    public long latestTerm() {
        return latestTerm;
    }
}
