package dev.lockstep.raft.coordination.client.member;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.Retry;
import dev.lockstep.raft.coordination.state.QuotaShares;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.request.DirectCalls;

/** Enables, reports and prunes a member's record of who holds the quotas. Confined to the loop. */
public final class ShareKeeper {
    private static final long PRUNE_NANOS = 1_000_000_000;

    private final Connection connection;
    private final RaftHost host;
    private final RaftGroup group;
    private final QuotaShares shares;

    public ShareKeeper(Connection connection, RaftHost host, RaftGroup group, QuotaShares shares) {
        this.connection = connection;
        this.host = host;
        this.group = group;
        this.shares = shares;
    }

    /** Runs until the connection closes. */
    public void start() {
        connection.onClose(host.reportResources(() -> shares.report(group.id().name())));
        catchUp();
        prune();
    }

    private void catchUp() {
        if (!connection.isClosed()) {
            connection.on(
                    DirectCalls.start(group::awaitReady),
                    applied -> shares.caughtUp(),
                    failure -> connection.after(Retry.MAX_DELAY_NANOS, this::catchUp));
        }
    }

    private void prune() {
        if (!connection.isClosed()) {
            shares.prune();
            connection.after(PRUNE_NANOS, this::prune);
        }
    }
}
