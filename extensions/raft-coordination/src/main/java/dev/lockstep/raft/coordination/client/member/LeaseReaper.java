package dev.lockstep.raft.coordination.client.member;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.lease.LeaseKeeper;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the expiry of leases that this replica has seen unchanged on its monotonic clock.
 * Confined to the lease loop.
 *
 * <p>One TTL on any replica is safe: a replica sees a renewal only after its holder has sent it,
 * and an expiry has no effect after a later renewal. Any longer wait only lets holders return after
 * an outage. A new leader therefore waits a full TTL again. If leaders keep changing, any replica
 * proposes the expiry once the group has had a leader for two TTLs in total.
 */
public final class LeaseReaper {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseReaper.class);
    private static final long SCAN_NANOS = 100_000_000;
    private static final long RETRY_NANOS = 1_000_000_000;

    /** An expiry of this many leases fits the 1 KiB of an essential command. */
    private static final int BATCH_SIZE = 40;

    private final Connection connection;
    private final RaftGroup group;
    private final LeaseTable table;
    private final Map<Long, Countdown> countdowns = new HashMap<>();
    private long scanNanos;

    /** The last term in which a leader was known, and when that was first seen. */
    private long term;

    private long termStartNanos;

    /** The total time for which a leader has been known. */
    private long ledNanos;

    /** A renewal count, with the term and {@link #ledNanos} at which it was first seen. */
    private record Countdown(long renewals, long term, long ledNanos, long notBeforeNanos) {}

    public LeaseReaper(Connection connection, RaftGroup group, LeaseTable table) {
        this.connection = connection;
        this.group = group;
        this.table = table;
        scanNanos = connection.clock().nanoTime();
    }

    /** Scans periodically until the connection closes. Thread-safe. */
    public void start() {
        connection.leaseLoop().execute(this::scan);
    }

    private void scan() {
        if (connection.isClosed()) {
            return;
        }
        GroupStatus status = group.status();
        long now = connection.clock().nanoTime();
        long elapsedNanos = now - scanNanos;
        scanNanos = now;
        connection.leaseLoop().at(now + SCAN_NANOS, this::scan);
        if (status.leader() == null) {
            return;
        }
        if (status.term() != term) {
            term = status.term();
            termStartNanos = now;
        }
        ledNanos += Math.min(elapsedNanos, RETRY_NANOS); // a pause may have hidden an outage
        for (List<LeaseTable.Row> batch :
                LeaseKeeper.batches(overdue(status.role() == Role.LEADER), BATCH_SIZE)) {
            Connection.when(
                    group.proposeUrgent(LeaseTable.expire(term, batch)),
                    response -> {},
                    failure -> LOG.debug("An expiry failed and will be repeated", failure));
        }
    }

    private List<LeaseTable.Row> overdue(boolean leads) {
        countdowns.keySet().retainAll(table.view().keySet());
        List<LeaseTable.Row> overdue = new ArrayList<>();
        for (LeaseTable.Row row : table.view().values()) {
            // The clock is read after the row, or a pause could date a renewal before it was sent.
            long now = connection.clock().nanoTime();
            long ttlNanos = TimeUnit.MILLISECONDS.toNanos(row.ttlMillis());
            Countdown seen = countdowns.get(row.id());
            if (seen == null || seen.renewals() != row.renewals()) {
                countdowns.put(
                        row.id(), new Countdown(row.renewals(), term, ledNanos, now + ttlNanos));
            } else if (now - seen.notBeforeNanos() >= 0
                    && ((leads && now - termStartNanos >= ttlNanos)
                            || (seen.term() != term
                                    && ledNanos - seen.ledNanos() >= 2 * ttlNanos))) {
                countdowns.put(
                        row.id(),
                        new Countdown(
                                row.renewals(), seen.term(), seen.ledNanos(), now + RETRY_NANOS));
                overdue.add(row);
            }
        }
        return overdue;
    }
}
