package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * Collects distinct problems, such as halted replicas, that fail a test even if its body passes.
 * Thread-safe.
 */
final class DeferredFailures {
    private final Set<String> all = new CopyOnWriteArraySet<>();

    void add(String complaint) {
        all.add(complaint);
    }

    /** Records a host's halted replicas. Must be called while the host still runs. */
    void addStopped(NodeId node, RaftHost host) {
        for (RaftGroup group : host.groups()) {
            if (group.status().role() == Role.HALTED) {
                add(
                        "a replica has stopped: "
                                + group.id()
                                + " on "
                                + node
                                + ": "
                                + group.status().fault());
            }
        }
    }

    List<String> all() {
        return List.copyOf(all);
    }
}
