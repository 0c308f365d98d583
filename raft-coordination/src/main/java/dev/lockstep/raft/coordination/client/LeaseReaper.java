package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.state.LeaseTable;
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
 * Proposes, while its replica leads, the expiry of leases that it has seen unchanged for their TTL
 * on the monotonic clock. Each term starts counting again. Confined to the loop.
 */
public final class LeaseReaper {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseReaper.class);
    private static final long SCAN_NANOS = 100_000_000;
    private static final long RETRY_NANOS = 1_000_000_000;

    private final Connection connection;
    private final RaftGroup group;
    private final LeaseTable table;
    private final Map<Long, Countdown> countdowns = new HashMap<>();
    private long term;

    private record Countdown(long renewals, long deadlineNanos) {}

    public LeaseReaper(Connection connection, RaftGroup group, LeaseTable table) {
        this.connection = connection;
        this.group = group;
        this.table = table;
    }

    /** Scans now, and then periodically until the connection closes. */
    public void run() {
        if (connection.isClosed()) {
            return;
        }
        connection.after(SCAN_NANOS, this::run);
        GroupStatus status = group.status();
        if (status.term() != term) {
            term = status.term();
            countdowns.clear();
        }
        if (status.role() == Role.LEADER) {
            for (List<LeaseTable.Row> batch : LeaseKeeper.batches(overdue())) {
                Connection.when(
                        connection.propose(LeaseTable.expire(term, batch)),
                        response -> {},
                        failure -> LOG.debug("An expiry failed and will be repeated", failure));
            }
        }
    }

    private List<LeaseTable.Row> overdue() {
        countdowns.keySet().retainAll(table.view().keySet());
        List<LeaseTable.Row> overdue = new ArrayList<>();
        for (LeaseTable.Row row : table.view().values()) {
            // The clock is read after the row, or a pause could date a renewal before it was sent.
            long now = connection.clock().nanoTime();
            Countdown countdown = countdowns.get(row.id());
            if (countdown == null || countdown.renewals() != row.renewals()) {
                countdowns.put(
                        row.id(),
                        new Countdown(
                                row.renewals(),
                                now + TimeUnit.MILLISECONDS.toNanos(row.ttlMillis())));
            } else if (now - countdown.deadlineNanos() >= 0) {
                countdowns.put(row.id(), new Countdown(row.renewals(), now + RETRY_NANOS));
                overdue.add(row);
            }
        }
        return overdue;
    }
}
