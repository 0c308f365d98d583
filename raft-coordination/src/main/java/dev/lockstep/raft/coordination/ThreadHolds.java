package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.QueueLock.Hold;
import dev.lockstep.raft.coordination.QueueLock.Holder;
import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.model.LogText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The locks that a client's threads hold. Finds those whose thread has ended. Thread-safe. */
final class ThreadHolds {
    private static final Logger LOG = LoggerFactory.getLogger(ThreadHolds.class);

    /** The threads that run a main method: the JVM's, Spring DevTools' and Maven exec:java's. */
    private static final Pattern MAIN_THREAD =
            Pattern.compile("main|restartedMain|.+\\.main\\(\\)");

    private final Map<Holder, Hold> holds = new ConcurrentHashMap<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Connection connection;
    private final long scanNanos;
    private final boolean releases;

    /** Scans once per TTL, so an ended thread blocks others as long as a crashed process does. */
    ThreadHolds(Connection connection, Duration leaseTtl, boolean releases) {
        this.connection = connection;
        this.scanNanos = leaseTtl.toNanos();
        this.releases = releases;
    }

    @Nullable Hold get(Holder holder) {
        return holds.get(holder);
    }

    void put(Holder holder, Hold hold) {
        holds.put(holder, hold);
        scheduleScan();
    }

    void remove(Holder holder) {
        holds.remove(holder);
    }

    private void scheduleScan() {
        if (!scheduled.getAndSet(true)) {
            connection.after(scanNanos, this::scan);
        }
    }

    private void scan() {
        scheduled.set(false);
        for (Holder holder : List.copyOf(holds.keySet())) {
            Hold hold = holder.thread().isAlive() ? null : holds.remove(holder);
            if (hold != null && hold.handle().isHeld()) {
                threadEnded(holder, hold.handle());
            }
        }
        if (!holds.isEmpty() && !connection.isClosed()) {
            scheduleScan();
        }
    }

    private void threadEnded(Holder holder, Permits.Handle handle) {
        String thread = holder.thread().getName();
        // A main method may lock, start a service that must run only once, and return.
        if (releases && !MAIN_THREAD.matcher(thread).matches()) {
            handle.revoke("its thread '" + thread + "' ended without unlocking");
        } else {
            LOG.warn(
                    "Thread '{}' ended without unlocking {} (token {}) in group {}. The lock stays held; revoke it if that is not intended",
                    LogText.escape(thread),
                    LogText.escape(holder.request().name()),
                    handle.token(),
                    connection.group().id());
        }
    }
}
