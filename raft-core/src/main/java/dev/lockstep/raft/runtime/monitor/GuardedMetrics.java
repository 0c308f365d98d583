package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StoreMetrics;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Passes each measurement to a chain of the application's metrics, and catches their exceptions.
 * Logs only the first exception of each, because calls are frequent.
 */
public final class GuardedMetrics implements RaftMetrics {
    private static final Logger LOG = Loggers.of(GuardedMetrics.class);

    /** The guarded receivers that are called first, or {@code NONE}. */
    private final RaftMetrics earlier;

    private final RaftMetrics metrics;
    private final AtomicBoolean logged = new AtomicBoolean();

    private GuardedMetrics(RaftMetrics earlier, RaftMetrics metrics) {
        this.earlier = earlier;
        this.metrics = metrics;
    }

    /** Wraps the metrics. {@code NONE} is returned as is, so that callers can skip measuring. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public static RaftMetrics of(RaftMetrics metrics) {
        return metrics == NONE || metrics instanceof GuardedMetrics
                ? metrics
                : new GuardedMetrics(NONE, metrics);
    }

    /** Returns metrics that call both receivers in order, even if one of them throws. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public static RaftMetrics both(RaftMetrics first, RaftMetrics second) {
        return first == NONE ? of(second) : new GuardedMetrics(of(first), second);
    }

    private void threw(Throwable e) {
        if (logged.compareAndSet(false, true)) {
            Throwables.log(
                    LOG,
                    "Metrics {} threw an exception; further exceptions from it are "
                            + "ignored and not logged",
                    metrics.getClass().getName(),
                    e);
        }
    }

    /** Makes a rare call. The calls of every write are spelled out, because this allocates. */
    private void call(Consumer<RaftMetrics> call) {
        call.accept(earlier);
        try {
            call.accept(metrics);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void mailboxWaited(long nanos) {
        earlier.mailboxWaited(nanos);
        try {
            metrics.mailboxWaited(nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void batchStepped(long nanos, int replicas) {
        earlier.batchStepped(nanos, replicas);
        try {
            metrics.batchStepped(nanos, replicas);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void logWritten(long waitNanos, long nanos, int writes, long bytes) {
        earlier.logWritten(waitNanos, nanos, writes, bytes);
        try {
            metrics.logWritten(waitNanos, nanos, writes, bytes);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void acknowledged(GroupId group, NodeId peer, long nanos) {
        earlier.acknowledged(group, peer, nanos);
        try {
            metrics.acknowledged(group, peer, nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void committed(GroupId group, long nanos) {
        earlier.committed(group, nanos);
        try {
            metrics.committed(group, nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void entriesCommitted(GroupId group, long entries) {
        earlier.entriesCommitted(group, entries);
        try {
            metrics.entriesCommitted(group, entries);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void applied(GroupId group, long waitNanos, long nanos, int entries) {
        earlier.applied(group, waitNanos, nanos, entries);
        try {
            metrics.applied(group, waitNanos, nanos, entries);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void completed(GroupId group, long nanos, long totalNanos) {
        earlier.completed(group, nanos, totalNanos);
        try {
            metrics.completed(group, nanos, totalNanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void proposalRefused(GroupId group, NotDone.Reason cause) {
        earlier.proposalRefused(group, cause);
        try {
            metrics.proposalRefused(group, cause);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void proposalUnknown(GroupId group) {
        call(each -> each.proposalUnknown(group));
    }

    @Override
    public void entriesSent(GroupId group, NodeId peer, int entries, long bytes) {
        earlier.entriesSent(group, peer, entries, bytes);
        try {
            metrics.entriesSent(group, peer, entries, bytes);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void snapshotSent(GroupId group, NodeId peer, long bytes) {
        call(each -> each.snapshotSent(group, peer, bytes));
    }

    @Override
    public void snapshotTaken(GroupId group) {
        call(each -> each.snapshotTaken(group));
    }

    @Override
    public void snapshotFailed(GroupId group) {
        call(each -> each.snapshotFailed(group));
    }

    @Override
    public void snapshotInstalled(GroupId group) {
        call(each -> each.snapshotInstalled(group));
    }

    @Override
    public void electionBegun(GroupId group) {
        call(each -> each.electionBegun(group));
    }

    @Override
    public void leadershipChanged(GroupId group, boolean here) {
        call(each -> each.leadershipChanged(group, here));
    }

    @Override
    public void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {
        call(each -> each.lockWaited(group, kind, acquired, nanos));
    }

    @Override
    public void coordinationStarted(GroupId group) {
        call(each -> each.coordinationStarted(group));
    }

    @Override
    public void leaseLost(GroupId group) {
        call(each -> each.leaseLost(group));
    }

    @Override
    public void leaseExpired(GroupId group) {
        call(each -> each.leaseExpired(group));
    }

    @Override
    public void faulted(Fault.Code code) {
        call(each -> each.faulted(code));
    }

    @Override
    public void peerRefused(Fault.Code code) {
        call(each -> each.peerRefused(code));
    }

    @Override
    public void loopStalled(String loop) {
        call(each -> each.loopStalled(loop));
    }

    @Override
    public void groupOpened(GroupId group) {
        call(each -> each.groupOpened(group));
    }

    @Override
    public void storeAttached(GroupId group, StoreMetrics store) {
        call(each -> each.storeAttached(group, store));
    }

    @Override
    public void membersChanged(GroupId group, Set<NodeId> nodes) {
        call(each -> each.membersChanged(group, nodes));
    }

    @Override
    public void groupClosed(GroupId group) {
        call(each -> each.groupClosed(group));
    }

    @Override
    public void hostClosed() {
        call(each -> each.hostClosed());
    }
}
