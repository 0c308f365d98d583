package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.InspectionFormat;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes a client's measurements to the application's metrics, which may throw. Thread-safe. */
public final class CoordinationMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinationMetrics.class);

    private final Connection connection;
    private final RaftMetrics metrics;
    private final AtomicBoolean warned = new AtomicBoolean();

    public CoordinationMetrics(Connection connection, RaftMetrics metrics) {
        this.connection = connection;
        this.metrics = metrics;
    }

    /** Records how long an acquisition that starts now takes to be granted or given up. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public void measure(Acquisition acquisition) {
        if (metrics != RaftMetrics.NONE) {
            long startNanos = connection.clock().nanoTime();
            Connection.when(
                    acquisition.granted,
                    granted -> waited(acquisition, granted, startNanos),
                    failure -> waited(acquisition, false, startNanos));
        }
    }

    private void waited(Acquisition acquisition, boolean granted, long startNanos) {
        long nanos = connection.clock().nanoTime() - startNanos;
        String kind = InspectionFormat.kindOf(acquisition.request.queue()).name();
        record(group -> metrics.lockWaited(group, kind, granted, nanos));
    }

    void started() {
        record(metrics::coordinationStarted);
    }

    void leaseLost() {
        record(metrics::leaseLost);
    }

    /** Counts an expiry once: on the leader that proposed it, and not when the log is replayed. */
    public void leaseExpired(GroupStatus replica, long term) {
        if (replica.role() == Role.LEADER && replica.term() == term) {
            record(metrics::leaseExpired);
        }
    }

    private void record(Consumer<GroupId> measurement) {
        try {
            measurement.accept(connection.group().id());
        } catch (RuntimeException | Error e) {
            if (!warned.getAndSet(true)) {
                LOG.warn("The metrics threw an exception; further ones are not logged", e);
            }
        }
    }
}
