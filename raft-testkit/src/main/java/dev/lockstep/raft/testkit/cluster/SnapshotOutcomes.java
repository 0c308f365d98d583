package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.RaftListener;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Tracks the replicas whose latest snapshot failed for a reason other than storage. Thread-safe.
 */
final class SnapshotOutcomes {
    private final Set<String> attempted = ConcurrentHashMap.newKeySet();
    private final Map<String, Throwable> failed = new ConcurrentSkipListMap<>();

    RaftListener listener(NodeId node) {
        return new RaftListener() {
            @Override
            public void snapshotTaken(GroupId group, LogPosition position) {
                failed.remove(group + " on " + node);
                attempted.add(group.name());
            }

            @Override
            public void snapshotFailed(GroupId group, LogPosition position, Throwable cause) {
                if (!(cause instanceof StorageException || cause instanceof DiskFullException)) {
                    failed.put(group + " on " + node, cause);
                }
                attempted.add(group.name());
            }
        };
    }

    boolean wasAttempted(String group) {
        return attempted.contains(group);
    }

    /**
     * Throws the first failure with the state machine's exception as its cause, and forgets all.
     */
    void assertNoneFailed() {
        Map.Entry<String, Throwable> first = new TreeMap<>(failed).firstEntry();
        failed.clear();
        if (first != null) {
            throw new AssertionError(
                    "the state machine of "
                            + first.getKey()
                            + " cannot take a snapshot, so its log would grow without bound: "
                            + first.getValue(),
                    first.getValue());
        }
    }
}
