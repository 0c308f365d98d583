package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * Catches exceptions from the application's metrics. Logs only the first, because calls are
 * frequent.
 */
public final class GuardedMetrics implements RaftMetrics {
    private static final Logger LOG = Loggers.of(GuardedMetrics.class);

    private final RaftMetrics metrics;
    private final AtomicBoolean logged = new AtomicBoolean();

    private GuardedMetrics(RaftMetrics metrics) {
        this.metrics = metrics;
    }

    /** Wraps the metrics. {@code NONE} is returned as is, so that callers can skip measuring. */
    public static RaftMetrics of(RaftMetrics metrics) {
        return metrics == NONE ? NONE : new GuardedMetrics(metrics);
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

    @Override
    public void mailboxWaited(long nanos) {
        try {
            metrics.mailboxWaited(nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void batchStepped(long nanos, int replicas) {
        try {
            metrics.batchStepped(nanos, replicas);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void logWritten(long waitNanos, long nanos, int writes, long bytes) {
        try {
            metrics.logWritten(waitNanos, nanos, writes, bytes);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void acknowledged(GroupId group, NodeId peer, long nanos) {
        try {
            metrics.acknowledged(group, peer, nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void committed(GroupId group, long nanos) {
        try {
            metrics.committed(group, nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void applied(GroupId group, long waitNanos, long nanos, int entries) {
        try {
            metrics.applied(group, waitNanos, nanos, entries);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void completed(GroupId group, long nanos, long totalNanos) {
        try {
            metrics.completed(group, nanos, totalNanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void proposalRefused(GroupId group, NotDone.Reason cause) {
        try {
            metrics.proposalRefused(group, cause);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void proposalUnknown(GroupId group) {
        try {
            metrics.proposalUnknown(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void entriesSent(GroupId group, NodeId peer, int entries, long bytes) {
        try {
            metrics.entriesSent(group, peer, entries, bytes);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void snapshotSent(GroupId group, NodeId peer, long bytes) {
        try {
            metrics.snapshotSent(group, peer, bytes);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void snapshotTaken(GroupId group) {
        try {
            metrics.snapshotTaken(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void snapshotFailed(GroupId group) {
        try {
            metrics.snapshotFailed(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void snapshotInstalled(GroupId group) {
        try {
            metrics.snapshotInstalled(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void electionBegun(GroupId group) {
        try {
            metrics.electionBegun(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void leadershipChanged(GroupId group, boolean here) {
        try {
            metrics.leadershipChanged(group, here);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {
        try {
            metrics.lockWaited(group, kind, acquired, nanos);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void coordinationStarted(GroupId group) {
        try {
            metrics.coordinationStarted(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void leaseLost(GroupId group) {
        try {
            metrics.leaseLost(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void leaseExpired(GroupId group) {
        try {
            metrics.leaseExpired(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void faulted(Fault.Code code) {
        try {
            metrics.faulted(code);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void peerRefused(Fault.Code code) {
        try {
            metrics.peerRefused(code);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void loopStalled(String loop) {
        try {
            metrics.loopStalled(loop);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void groupOpened(GroupId group) {
        try {
            metrics.groupOpened(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void membersChanged(GroupId group, Set<NodeId> nodes) {
        try {
            metrics.membersChanged(group, nodes);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void groupClosed(GroupId group) {
        try {
            metrics.groupClosed(group);
        } catch (Throwable e) {
            threw(e);
        }
    }

    @Override
    public void hostClosed() {
        try {
            metrics.hostClosed();
        } catch (Throwable e) {
            threw(e);
        }
    }
}
