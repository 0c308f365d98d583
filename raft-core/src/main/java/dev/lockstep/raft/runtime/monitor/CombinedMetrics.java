package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.Set;

/** Passes each measurement to two receivers, even if one of them throws. */
public final class CombinedMetrics implements RaftMetrics {
    private final RaftMetrics first;
    private final RaftMetrics second;

    private CombinedMetrics(RaftMetrics first, RaftMetrics second) {
        this.first = GuardedMetrics.of(first);
        this.second = GuardedMetrics.of(second);
    }

    public static RaftMetrics of(RaftMetrics first, RaftMetrics second) {
        return first == NONE ? second : new CombinedMetrics(first, second);
    }

    @Override
    public void mailboxWaited(long nanos) {
        first.mailboxWaited(nanos);
        second.mailboxWaited(nanos);
    }

    @Override
    public void batchStepped(long nanos, int replicas) {
        first.batchStepped(nanos, replicas);
        second.batchStepped(nanos, replicas);
    }

    @Override
    public void logWritten(long waitNanos, long nanos, int writes, long bytes) {
        first.logWritten(waitNanos, nanos, writes, bytes);
        second.logWritten(waitNanos, nanos, writes, bytes);
    }

    @Override
    public void acknowledged(GroupId group, NodeId peer, long nanos) {
        first.acknowledged(group, peer, nanos);
        second.acknowledged(group, peer, nanos);
    }

    @Override
    public void committed(GroupId group, long nanos) {
        first.committed(group, nanos);
        second.committed(group, nanos);
    }

    @Override
    public void applied(GroupId group, long waitNanos, long nanos, int entries) {
        first.applied(group, waitNanos, nanos, entries);
        second.applied(group, waitNanos, nanos, entries);
    }

    @Override
    public void completed(GroupId group, long nanos, long totalNanos) {
        first.completed(group, nanos, totalNanos);
        second.completed(group, nanos, totalNanos);
    }

    @Override
    public void proposalRefused(GroupId group, NotDone.Reason reason) {
        first.proposalRefused(group, reason);
        second.proposalRefused(group, reason);
    }

    @Override
    public void proposalUnknown(GroupId group) {
        first.proposalUnknown(group);
        second.proposalUnknown(group);
    }

    @Override
    public void entriesSent(GroupId group, NodeId peer, int entries, long bytes) {
        first.entriesSent(group, peer, entries, bytes);
        second.entriesSent(group, peer, entries, bytes);
    }

    @Override
    public void snapshotSent(GroupId group, NodeId peer, long bytes) {
        first.snapshotSent(group, peer, bytes);
        second.snapshotSent(group, peer, bytes);
    }

    @Override
    public void snapshotTaken(GroupId group) {
        first.snapshotTaken(group);
        second.snapshotTaken(group);
    }

    @Override
    public void snapshotFailed(GroupId group) {
        first.snapshotFailed(group);
        second.snapshotFailed(group);
    }

    @Override
    public void snapshotInstalled(GroupId group) {
        first.snapshotInstalled(group);
        second.snapshotInstalled(group);
    }

    @Override
    public void electionBegun(GroupId group) {
        first.electionBegun(group);
        second.electionBegun(group);
    }

    @Override
    public void leadershipChanged(GroupId group, boolean local) {
        first.leadershipChanged(group, local);
        second.leadershipChanged(group, local);
    }

    @Override
    public void membersChanged(GroupId group, Set<NodeId> nodes) {
        first.membersChanged(group, nodes);
        second.membersChanged(group, nodes);
    }

    @Override
    public void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {
        first.lockWaited(group, kind, acquired, nanos);
        second.lockWaited(group, kind, acquired, nanos);
    }

    @Override
    public void coordinationStarted(GroupId group) {
        first.coordinationStarted(group);
        second.coordinationStarted(group);
    }

    @Override
    public void leaseLost(GroupId group) {
        first.leaseLost(group);
        second.leaseLost(group);
    }

    @Override
    public void leaseExpired(GroupId group) {
        first.leaseExpired(group);
        second.leaseExpired(group);
    }

    @Override
    public void faulted(Fault.Code code) {
        first.faulted(code);
        second.faulted(code);
    }

    @Override
    public void peerRefused(Fault.Code code) {
        first.peerRefused(code);
        second.peerRefused(code);
    }

    @Override
    public void loopStalled(String loop) {
        first.loopStalled(loop);
        second.loopStalled(loop);
    }

    @Override
    public void groupOpened(GroupId group) {
        first.groupOpened(group);
        second.groupOpened(group);
    }

    @Override
    public void groupClosed(GroupId group) {
        first.groupClosed(group);
        second.groupClosed(group);
    }

    @Override
    public void hostClosed() {
        first.hostClosed();
        second.hostClosed();
    }
}
