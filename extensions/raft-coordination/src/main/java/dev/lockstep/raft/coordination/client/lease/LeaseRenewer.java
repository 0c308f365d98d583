package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.LeaseChannel;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a client's leases in batches with one timer, and detects their loss. Confined to the lease
 * loop, so that it never waits for the client's other work.
 */
final class LeaseRenewer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseKeeper.class);

    private final Connection connection;
    private final EventLoop loop;
    private final Consumer<KeptLease> onLoss;
    private final Set<KeptLease> leases = new LinkedHashSet<>();
    private EventLoop.@Nullable Cancellation timer;
    private long timerNanos;

    /** Creates a renewer that calls {@code onLoss} on the connection's main loop. */
    LeaseRenewer(Connection connection, Consumer<KeptLease> onLoss) {
        this.connection = connection;
        this.onLoss = onLoss;
        loop = connection.leaseLoop();
    }

    /** Renews a lease until it ends. Thread-safe. */
    void add(KeptLease lease) {
        loop.execute(
                () -> {
                    leases.add(lease);
                    wakeAt(lease.renewAtNanos);
                });
    }

    /** Forgets a lease that has been revoked. Thread-safe. */
    void remove(KeptLease lease) {
        loop.execute(() -> leases.remove(lease));
    }

    private void wakeAt(long nanos) {
        if (timer != null) {
            if (timerNanos - nanos <= 0) {
                return;
            }
            timer.cancel();
        }
        timerNanos = nanos;
        timer = loop.at(nanos, this::tick);
    }

    private void tick() {
        timer = null;
        if (connection.isClosed()) {
            return;
        }
        loseInvalid();
        long now = connection.clock().nanoTime();
        List<KeptLease> due = new ArrayList<>();
        for (KeptLease lease : leases) {
            // Renewing slightly early merges batches. A retry does not wait for the last attempt,
            // which may outlast the lease.
            long retryNanos = lease.ttl().toNanos() / 10;
            if (lease.renewAtNanos - now < retryNanos / 2) {
                due.add(lease);
                lease.renewAtNanos = now + retryNanos;
            }
            wakeAt(lease.renewAtNanos);
            wakeAt(lease.deadlineNanos());
        }
        LeaseKeeper.batches(due, LeaseTable.BATCH_SIZE).forEach(batch -> renew(batch, now));
    }

    private void loseInvalid() {
        int lost = 0;
        boolean channelEnded = false;
        for (KeptLease lease : List.copyOf(leases)) {
            if (!lease.isValid() && lose(lease)) {
                lost++;
                channelEnded |= lease.channel.hasEnded();
            }
        }
        if (lost > 0) {
            LOG.warn(
                    "Lost {} lease(s) in group {}, with their locks and keys: {}",
                    lost,
                    connection.group().id(),
                    channelEnded
                            ? "the group has another history, or their session has expired"
                            : "no keep-alive was acknowledged in time, or this process was paused");
        }
    }

    /** Valid leases share one channel, because a new one opens only after the last has ended. */
    private void renew(List<KeptLease> batch, long sentNanos) {
        LeaseChannel shared = batch.get(0).channel;
        Connection.when(
                shared.renew(batch.stream().map(KeptLease::id).toList()),
                response -> loop.execute(() -> renewed(batch, sentNanos, response)),
                failure -> {
                    LOG.debug("A keep-alive failed", failure);
                    if (shared.hasEnded()) {
                        loop.execute(this::loseInvalid);
                    }
                });
    }

    private void renewed(List<KeptLease> batch, long sentNanos, Payload response) {
        Set<Long> missing = Set.copyOf(Wire.decode(response, Wire::readLongs));
        for (KeptLease lease : batch) {
            if (missing.contains(lease.id())) {
                if (lose(lease)) {
                    LOG.warn(
                            "Lost lease {} in group {}, with its locks and keys: it was revoked or has expired",
                            lease.id(),
                            connection.group().id());
                }
            } else if (lease.isValid()) {
                lease.acknowledged(sentNanos);
                connection.origins().record(lease.id(), lease.channel);
            }
        }
    }

    /** Returns false if the lease had already ended. */
    private boolean lose(KeptLease lease) {
        leases.remove(lease);
        if (!lease.end()) {
            return false;
        }
        connection.notifyLoss(lease.lost());
        connection.loop().execute(() -> onLoss.accept(lease));
        return true;
    }
}
