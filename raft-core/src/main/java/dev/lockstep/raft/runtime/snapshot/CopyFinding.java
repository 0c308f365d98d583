package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.time.Duration;

/**
 * Reports that a durable state cannot be copied. The finding expires, because no further attempt
 * follows once another member has supplied the copy. Confined to the core loop.
 */
final class CopyFinding {
    /** Longer than the longest pause between attempts with the default election timeout. */
    private static final long EXPIRY_NANOS = Duration.ofMinutes(15).toNanos();

    private final SnapshotOwner replica;
    private final GroupView view;
    private boolean isScheduled;
    private boolean hasRecurred;

    CopyFinding(SnapshotOwner replica, GroupView view) {
        this.replica = replica;
        this.view = view;
    }

    /** Raises the finding, and returns its message. */
    String report(Throwable cause) {
        String message =
                "the state could not be copied for a lagging replica or a backup: "
                        + Throwables.text(cause)
                        + ". This replica keeps running. Free space or repair its store, then"
                        + " check with 'lockstep backup FILE --node NODE --group GROUP'";
        view.setCopyFailure(message);
        hasRecurred = true;
        if (!isScheduled) {
            expireUnlessRecurred();
        }
        return message;
    }

    void clear() {
        view.setCopyFailure(null);
    }

    private void expireUnlessRecurred() {
        isScheduled = hasRecurred;
        hasRecurred = false;
        if (isScheduled) {
            replica.runAfter(this::expireUnlessRecurred, EXPIRY_NANOS);
        } else {
            clear();
        }
    }
}
