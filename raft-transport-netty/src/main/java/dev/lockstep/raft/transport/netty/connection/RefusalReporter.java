package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reports refused connections to the log and the receiver. A misconfigured peer retries forever, so
 * an unchanged refusal is repeated only every 30 seconds. The total in that period is also limited,
 * because remote hosts choose their ids and can thus vary the text.
 */
final class RefusalReporter {
    private static final Logger LOG = TransportLog.LOG;
    private static final long REPEAT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final int MAX_REPORTS = 64;

    private final NodeId self;
    private final Transport.Receiver receiver;
    private final Map<String, Report> reported =
            new LinkedHashMap<>() {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Report> eldest) {
                    return size() > MAX_REPORTS;
                }
            };

    private long windowStartNanos;
    private int reportsInWindow;

    private record Report(Fault fault, long atNanos) {}

    RefusalReporter(NodeId self, Transport.Receiver receiver) {
        this.self = self;
        this.receiver = receiver;
    }

    /**
     * @param peer the peer, or null if it is not identified
     * @param key the key under which repeats are suppressed
     */
    void report(@Nullable NodeId peer, String key, Fault fault) {
        long now = System.nanoTime();
        Report last = reported.get(key);
        if (last != null && last.fault.equals(fault) && now - last.atNanos < REPEAT_NANOS) {
            return;
        }
        if (now - windowStartNanos >= REPEAT_NANOS) {
            windowStartNanos = now;
            reportsInWindow = 0;
        }
        if (++reportsInWindow > MAX_REPORTS) {
            return;
        }
        reported.put(key, new Report(fault, now));
        LOG.warn("{}: connection refused: {}", self, fault);
        try {
            receiver.refused(peer, fault);
        } catch (RuntimeException e) {
            LOG.error("{}: the receiver failed to handle a refused connection", self, e);
        }
    }

    /** Resets suppression for the key after a successful connection. */
    void forget(String key) {
        reported.remove(key);
    }
}
