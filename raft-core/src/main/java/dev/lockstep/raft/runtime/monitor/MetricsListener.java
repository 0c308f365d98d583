package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Translates listener events into metrics. */
public record MetricsListener(NodeId self, RaftMetrics metrics) implements RaftListener {
    /** Counts elections started here, and each time that a leader becomes known. */
    @Override
    public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
        if (role == Role.CANDIDATE) {
            metrics.electionBegun(group);
        } else if (leader != null) {
            metrics.leadershipChanged(group, leader.equals(self));
        }
    }

    @Override
    public void configurationChanged(GroupId group, Configuration configuration) {
        Set<NodeId> nodes = new TreeSet<>();
        for (ReplicaId replica : configuration.membership().replicas()) {
            nodes.add(replica.node());
        }
        metrics.membersChanged(group, nodes);
    }

    @Override
    public void halted(GroupId group, Fault fault) {
        metrics.faulted(fault.code());
    }

    @Override
    public void warned(GroupId group, @Nullable Fault fault) {
        if (fault != null) {
            metrics.faulted(fault.code());
        }
    }

    @Override
    public void statesDiffer(GroupId group, long index, String evidence) {
        metrics.faulted(Fault.Code.STATE_DIVERGED);
    }

    @Override
    public void diskFull(@Nullable Fault fault) {
        if (fault != null) {
            metrics.faulted(fault.code());
        }
    }

    @Override
    public void peerRefused(@Nullable NodeId peer, Fault fault) {
        metrics.peerRefused(fault.code());
    }

    @Override
    public void snapshotTaken(GroupId group, LogPosition at) {
        metrics.snapshotTaken(group);
    }

    @Override
    public void snapshotFailed(GroupId group, LogPosition at, Throwable cause) {
        metrics.snapshotFailed(group);
    }

    @Override
    public void snapshotInstalled(GroupId group, LogPosition at) {
        metrics.snapshotInstalled(group);
    }

    @Override
    public void loopStalled(String loop, Duration since, String stack) {
        metrics.loopStalled(loop);
    }
}
