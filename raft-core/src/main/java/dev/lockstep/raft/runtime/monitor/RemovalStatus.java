package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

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
        Set<NodeId> nodes = new TreeSet<>(view.formerMembers());
        nodes.remove(self);
        if (hasLeft(view.configuration(), self)) {
            nodes.add(self);
        }
        return Collections.unmodifiableSet(nodes);
    }

    private boolean hasLeft(@Nullable Configuration current, NodeId self) {
        return (wasMember || confirmed)
                && current != null
                && current.committed()
                && current.membership().on(self) == null;
    }

    /** Returns the failure of calls that wait for a leader, if the replica was removed, or null. */
    public @Nullable NotDone refusal(GroupView view, GroupId group, NodeId self) {
        if (!confirmed && !hasLeft(view.configuration(), self)) {
            return null;
        }
        return new NotDone(
                NotDone.Reason.CLOSED,
                "the replica on "
                        + self
                        + " was removed from group "
                        + group
                        + "; call a member, or add this node again");
    }
}
