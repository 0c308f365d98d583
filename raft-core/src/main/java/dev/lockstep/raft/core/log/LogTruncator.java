package dev.lockstep.raft.core.log;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;

/**
 * Removes entries from the log and keeps the durability and corruption records consistent with it.
 */
public final class LogTruncator {
    private final Environment env;
    private final LogView log;
    private final DurabilityTracker disk;
    private final CorruptEntries corrupt;
    private final CommitQueue commits;
    private final RoleTransitions transitions;

    public LogTruncator(
            Environment env,
            LogView log,
            DurabilityTracker disk,
            CorruptEntries corrupt,
            CommitQueue commits,
            RoleTransitions transitions) {
        this.env = env;
        this.log = log;
        this.disk = disk;
        this.corrupt = corrupt;
        this.commits = commits;
        this.transitions = transitions;
    }

    /** Truncates a conflicting suffix. Halts and returns false if part of it is committed. */
    public boolean truncateFrom(long index) {
        if (index <= commits.committed()) {
            transitions.halt(
                    new Fault(
                            Fault.Code.BUG,
                            env.self()
                                    + " was asked to truncate its log from index "
                                    + index
                                    + ", but its commit index is "
                                    + commits.committed()
                                    + ". Two leaders disagree on committed entries, so a member"
                                    + " has lost acknowledged data. Nothing was truncated; "
                                    + "compare the members' logs before continuing."));
            return false;
        }
        disk.truncatedFrom(index);
        log.truncateFrom(index);
        corrupt.truncatedFrom(index);
        return true;
    }

    /** Replaces the log, or a prefix of it, with an installed snapshot. */
    public void restartAt(LogPosition position, long timestampMillis) {
        if (log.holds(position)) {
            corrupt.forgetUpTo(position.index());
        } else {
            disk.truncatedFrom(1);
            corrupt.truncatedFrom(0);
        }
        log.restartAt(position, timestampMillis);
    }

    /** Compacts the log up to an index that a durable snapshot covers. */
    public void compactTo(long index) {
        assert index <= commits.committed()
                : "compaction to " + index + " with commit index " + commits.committed();
        if (index > log.base().index()) {
            log.moveBase(log.positionAt(index));
            corrupt.forgetUpTo(index);
        }
    }
}
