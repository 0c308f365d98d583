package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.SnapshotTask;

/** Explains to the operator why a follower cannot catch up. */
final class LagWarning {
    private static final String TOO_SLOW =
            "the group writes faster than its link or disk takes the data.";
    private static final String RELEASED =
            " The log is no longer retained for it, so it may need another snapshot.";
    private static final String SPEED_UP =
            " Reduce the write rate, or check its link, its disk and its"
                    + " storage.snapshot-bytes-per-second";

    private LagWarning() {}

    static String text(SnapshotTask.WarnOfLag lag) {
        String why =
                switch (lag.cause()) {
                    case FALLING_BEHIND -> TOO_SLOW + SPEED_UP;
                    case TOO_FAR_BEHIND -> TOO_SLOW + RELEASED + SPEED_UP;
                    case SILENT ->
                            "it has stopped responding."
                                    + RELEASED
                                    + " Check that host and its link";
                    case LOW_SPACE ->
                            "the leader is short of log space."
                                    + RELEASED
                                    + " Free disk space on this host, or raise storage.log-bytes";
                };
        return lag.follower().node()
                + " cannot catch up ("
                + lag.backlogBytes()
                + " bytes of log behind; the snapshot has "
                + lag.stateBytes()
                + " bytes): "
                + why;
    }
}
