package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.Retry;
import dev.lockstep.raft.coordination.state.lease.LeaseNames;
import dev.lockstep.raft.model.Payload;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes a client's leases visible to operators: their name, and their loss. Runs on the loop. */
public final class LeaseReporter {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseReporter.class);

    private final Connection connection;
    private final String clientName;
    private final CoordinationMetrics metrics;

    public LeaseReporter(Connection connection, String clientName, CoordinationMetrics metrics) {
        this.connection = connection;
        this.clientName = clientName;
        this.metrics = metrics;
        metrics.started();
    }

    /** Nothing waits for the name, and a lease works without one. */
    void granted(KeptLease lease) {
        if (clientName.isEmpty()) {
            return;
        }
        Payload command = LeaseNames.record(lease.id(), clientName);
        Connection.when(
                Retry.start(
                        connection,
                        () -> lease.channel.propose(command),
                        failure -> lease.isValid()),
                response -> {},
                failure -> LOG.debug("Lease {} has no client name", lease.id(), failure));
    }

    /** Closing the client gives up its leases, which is no loss. */
    void lost() {
        if (!connection.isClosed()) {
            metrics.leaseLost();
        }
    }
}
