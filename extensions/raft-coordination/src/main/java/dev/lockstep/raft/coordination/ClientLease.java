package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.lease.KeptLease;
import dev.lockstep.raft.coordination.client.lease.LeaseKeeper;
import dev.lockstep.raft.model.RaftException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A lease that the application requested. */
final class ClientLease implements Lease {
    private static final Logger LOG = LoggerFactory.getLogger(ClientLease.class);

    private final Connection connection;
    private final LeaseKeeper keeper;
    private final KeptLease lease;

    ClientLease(Connection connection, LeaseKeeper keeper, KeptLease lease) {
        this.connection = connection;
        this.keeper = keeper;
        this.lease = lease;
    }

    /** Returns the ID for a write, or throws if it belongs to another history than the group's. */
    static long idIn(Connection target, Lease lease) {
        if (lease instanceof ClientLease granted) {
            granted.lease.checkUsableIn(target);
        }
        return lease.id();
    }

    @Override
    public long id() {
        return lease.id();
    }

    @Override
    public Duration ttl() {
        return lease.ttl();
    }

    @Override
    public boolean isValid() {
        return lease.isValid();
    }

    @Override
    public CompletableFuture<Void> lost() {
        return connection.exposeLoss(lease.lost());
    }

    @Override
    public CompletableFuture<Void> revokeAsync() {
        return connection.expose(keeper.revoke(lease));
    }

    @Override
    public void close() {
        try {
            connection.await(keeper.revoke(lease));
        } catch (RaftException e) {
            LOG.debug("Lease {} could not be revoked and will expire", id(), e);
        }
    }
}
