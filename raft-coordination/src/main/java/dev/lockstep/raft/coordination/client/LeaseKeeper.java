package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.state.LeaseTable;
import dev.lockstep.raft.coordination.state.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Grants a client's leases, renews them in batches with one timer, and detects their loss. */
public final class LeaseKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseKeeper.class);

    private final Connection connection;
    private final Clock clock;
    private final Map<Long, KeptLease> leases = new LinkedHashMap<>();
    private EventLoop.@Nullable Cancellation timer;
    private long timerNanos;

    public LeaseKeeper(Connection connection) {
        this.connection = connection;
        clock = connection.clock();
    }

    /** Grants a lease. A retry may leave an unused lease behind, which expires. Thread-safe. */
    public CompletableFuture<KeptLease> grant(Duration ttl) {
        BooleanSupplier inTime = connection.retryWindow();
        return connection.call(
                () ->
                        Retry.start(
                                        connection,
                                        () -> request(ttl),
                                        failure -> inTime.getAsBoolean())
                                .thenApply(this::keep));
    }

    private CompletableFuture<KeptLease> request(Duration ttl) {
        long sentNanos = clock.nanoTime();
        return connection
                .propose(LeaseTable.grant(ttl))
                .thenApply(
                        id -> {
                            if (clock.nanoTime() - sentNanos > ttl.toNanos() / 2) {
                                throw new NotDone(
                                        NotDone.Reason.NO_LEADER,
                                        "granting the lease took over half of its TTL ("
                                                + ttl
                                                + "); retry, or use a longer TTL");
                            }
                            return new KeptLease(id.asLong(), ttl, clock, sentNanos);
                        });
    }

    private KeptLease keep(KeptLease lease) {
        leases.put(lease.id(), lease);
        wakeAt(lease.renewAtNanos);
        return lease;
    }

    /** Ends a lease without a loss notification. Thread-safe. */
    public CompletableFuture<Void> revoke(KeptLease lease) {
        BooleanSupplier inTime = connection.retryWindow();
        CompletableFuture<Payload> revoked =
                connection.call(
                        () -> {
                            lease.invalidate();
                            leases.remove(lease.id());
                            Payload command = LeaseTable.revoke(List.of(lease.id()));
                            return Retry.start(
                                    connection,
                                    () -> connection.propose(command),
                                    failure -> inTime.getAsBoolean());
                        });
        return CompletableFuture.allOf(revoked);
    }

    private void wakeAt(long nanos) {
        if (timer != null) {
            if (timerNanos - nanos <= 0) {
                return;
            }
            timer.cancel();
        }
        timerNanos = nanos;
        timer = connection.loop().at(nanos, this::tick);
    }

    private void tick() {
        timer = null;
        long now = clock.nanoTime();
        List<Long> due = new ArrayList<>();
        int lost = 0;
        for (KeptLease lease : List.copyOf(leases.values())) {
            if (!lease.isValid()) {
                lose(lease);
                lost++;
                continue;
            }
            // Renewing slightly early merges batches. A retry does not wait for the last attempt,
            // which may outlast the lease.
            long retryNanos = lease.ttl().toNanos() / 10;
            if (lease.renewAtNanos - now < retryNanos / 2) {
                due.add(lease.id());
                lease.renewAtNanos = now + retryNanos;
            }
            wakeAt(lease.renewAtNanos);
            wakeAt(lease.deadlineNanos());
        }
        batches(due).forEach(ids -> renew(ids, now));
        if (lost > 0) {
            LOG.warn(
                    "Lost {} lease(s) in group {}, with their locks and keys: no keep-alive was acknowledged in time",
                    lost,
                    connection.group().id());
        }
    }

    private void renew(List<Long> ids, long sentNanos) {
        connection.on(
                connection.propose(LeaseTable.renew(ids)),
                response -> {
                    Set<Long> missing = Set.copyOf(Wire.decode(response, Wire::readLongs));
                    for (long id : ids) {
                        KeptLease lease = leases.get(id);
                        if (lease != null && missing.contains(id)) {
                            lose(lease);
                        } else if (lease != null) {
                            lease.acknowledged(sentNanos);
                        }
                    }
                },
                failure -> LOG.debug("A keep-alive failed and will be repeated", failure));
    }

    /** Gives a lease up. It is not revoked, so that its holder has the margin in which to stop. */
    void lose(KeptLease lease) {
        lease.invalidate();
        if (leases.remove(lease.id()) != null) {
            connection.notifyLoss(lease.lost());
            lease.onLoss.run();
        }
    }

    /** Gives up all leases, and makes one attempt to revoke them. Must be called on the loop. */
    public CompletableFuture<Void> close() {
        List<Long> ids = List.copyOf(leases.keySet());
        List.copyOf(leases.values()).forEach(this::lose);
        return CompletableFuture.allOf(
                batches(ids).stream()
                        .map(batch -> connection.propose(LeaseTable.revoke(batch)))
                        .toArray(CompletableFuture<?>[]::new));
    }

    static <T> List<List<T>> batches(List<T> all) {
        List<List<T>> batches = new ArrayList<>();
        for (int from = 0; from < all.size(); from += LeaseTable.BATCH_SIZE) {
            batches.add(all.subList(from, Math.min(all.size(), from + LeaseTable.BATCH_SIZE)));
        }
        return batches;
    }
}
