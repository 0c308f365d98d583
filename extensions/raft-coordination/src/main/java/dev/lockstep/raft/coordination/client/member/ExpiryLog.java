package dev.lockstep.raft.coordination.client.member;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.lease.LeaseExpiry;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.model.LogText;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the expired leases that held something, on every member. It writes on the connection's loop,
 * because an appender may block. Thread-safe.
 */
public final class ExpiryLog {
    private static final Logger LOG = LoggerFactory.getLogger(ExpiryLog.class);
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final int MAX_LINES_PER_SECOND = 10;
    private static final int MAX_NAMES = 5;

    private final Connection connection;

    /** A restart applies earlier expiries again. */
    private final long openedMillis;

    private final List<LeaseExpiry> waiting = new ArrayList<>();
    private int unlisted;
    private long nextWriteNanos;

    public ExpiryLog(Connection connection) {
        this.connection = connection;
        openedMillis = connection.clock().wallMillis();
        nextWriteNanos = connection.clock().nanoTime();
    }

    public synchronized void add(LeaseExpiry expiry) {
        if (expiry.freed().isEmpty() || expiry.logTimeMillis() < openedMillis) {
            return;
        }
        if (waiting.isEmpty()) {
            long atNanos = nextWriteNanos;
            connection.loop().execute(() -> connection.loop().at(atNanos, this::write));
        }
        if (waiting.size() < MAX_LINES_PER_SECOND) {
            waiting.add(expiry);
        } else {
            unlisted++;
        }
    }

    private void write() {
        List<LeaseExpiry> listed;
        int others;
        synchronized (this) {
            listed = List.copyOf(waiting);
            others = unlisted;
            waiting.clear();
            unlisted = 0;
            nextWriteNanos = connection.clock().nanoTime() + SECOND_NANOS;
        }
        for (LeaseExpiry expiry : listed) {
            LOG.info(
                    "{}: lease {}{} expired, because it was not renewed for {} ms. That freed {}",
                    connection.group().id(),
                    expiry.lease().id(),
                    expiry.client().isEmpty() ? "" : " of " + LogText.escape(expiry.client()),
                    expiry.lease().ttlMillis(),
                    describe(expiry.freed()));
        }
        if (others > 0) {
            LOG.info(
                    "{}: {} more leases expired and freed their locks",
                    connection.group().id(),
                    others);
        }
    }

    private static String describe(List<PermitRequest> freed) {
        String names =
                freed.stream()
                        .limit(MAX_NAMES)
                        .map(held -> kindOf(held) + " '" + LogText.escape(held.name()) + "'")
                        .collect(Collectors.joining(", "));
        int others = freed.size() - MAX_NAMES;
        return others > 0 ? names + " and " + others + " more" : names;
    }

    private static String kindOf(PermitRequest held) {
        return switch (held.queue().substring(0, 1)) {
            case PermitRequest.ELECTION -> "the leadership of election";
            case PermitRequest.SEMAPHORE -> "permits of semaphore";
            default -> "lock";
        };
    }
}
