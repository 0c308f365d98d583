package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/** What the local incarnation knows of its own removal. The core loop writes it. Thread-safe. */
public final class RemovalStatus {
    private volatile boolean wasMember;
    private volatile boolean confirmed;

    /** Returns whether a configuration has named this incarnation since it was opened. */
    public boolean wasMember() {
        return wasMember;
    }

    public void setWasMember(boolean value) {
        wasMember = value;
    }

    /** Returns whether the group has confirmed that this replica is no longer a member. */
    public boolean isConfirmed() {
        return confirmed;
    }

    public void setConfirmed(boolean value) {
        confirmed = value;
    }

    /** Lists the local node as a former member only after this incarnation's committed removal. */
    public Set<NodeId> formerMembers(GroupView view, NodeId self) {
        Configuration current = view.configuration();
        Set<NodeId> nodes = new TreeSet<>(view.formerMembers());
        nodes.remove(self);
        if ((wasMember || confirmed)
                && current != null
                && current.committed()
                && current.membership().on(self) == null) {
            nodes.add(self);
        }
        return Collections.unmodifiableSet(nodes);
    }
}
