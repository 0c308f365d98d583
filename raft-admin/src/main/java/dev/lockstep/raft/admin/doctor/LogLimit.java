package dev.lockstep.raft.admin.doctor;

import java.util.List;

/** Describes groups that have used their share of a node's log, for the status and the doctor. */
public final class LogLimit {
    public static final String REMEDY =
            "Run 'lockstep resources', and fix the snapshots of the group that holds most of log-disk, or raise storage.log-bytes and restart the node.";

    private LogLimit() {}

    /** Names the first of the groups, of which there is at least one. */
    public static String problem(List<String> groups) {
        return "group "
                + groups.get(0)
                + " has used its share of the log, and takes no entries on this node until a snapshot frees space"
                + (groups.size() > 1 ? ". Other groups are stopped too" : "");
    }
}
