package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * Keeps the observations of a {@link CapabilityTable} in the host's storage.
 *
 * <p>The record is text: the number of the boot that wrote it, a line with this host's command
 * schemas, and then one line per observation. Every boot rewrites it. A gap in the numbers shows
 * that a boot in between has not recorded the rollbacks that it saw.
 */
public final class CapabilityRecorder {
    private static final Logger LOG = Loggers.of(CapabilityRecorder.class);
    private static final long RETRY_NANOS = Duration.ofMinutes(1).toNanos();

    private static final String OWN_SCHEMAS = "lockstep.own-commands";

    private final CapabilityTable table;
    private final LogStore store;
    private final EventLoop logLoop;
    private final Clock clock;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** Confined to the log loop. */
    private boolean awaitsRetry;

    public CapabilityRecorder(
            CapabilityTable table, LogStore store, EventLoop logLoop, Clock clock) {
        this.table = table;
        this.store = store;
        this.logLoop = logLoop;
        this.clock = clock;
    }

    /** Fills the table from the previous boot's record. Called before the log loop has work. */
    public void load() {
        List<String> lines = store.recordedCapabilities().asString().lines().toList();
        if (lines.isEmpty() || !lines.get(0).equals(Long.toString(store.identity().boot() - 1))) {
            return;
        }
        Map<String, String> attributes = new TreeMap<>();
        for (String line : lines) {
            int space = line.indexOf(' ');
            if (space > 0) {
                attributes.put(line.substring(0, space), line.substring(space + 1));
            }
        }
        String schemas = attributes.getOrDefault(OWN_SCHEMAS, "");
        table.setOwn(HostCapabilities.NONE.withSchemas(schemas));
        boolean observed = table.merge(attributes);
        if (observed || !schemas.isEmpty()) {
            write();
        }
    }

    /** Records the table in the background. */
    void changed() {
        if (scheduled.compareAndSet(false, true)) {
            logLoop.execute(this::write);
        }
    }

    private void write() {
        scheduled.set(false);
        StringBuilder text = new StringBuilder().append(store.identity().boot()).append('\n');
        String schemas = table.own().schemas();
        if (!schemas.isEmpty()) {
            text.append(OWN_SCHEMAS + " " + schemas + "\n");
        }
        table.export().forEach((key, value) -> text.append(key + " " + value + "\n"));
        try {
            store.recordCapabilities(Payload.of(text.toString()));
        } catch (IOException e) {
            retryLater(e);
        }
    }

    private void retryLater(IOException failure) {
        if (awaitsRetry) {
            return;
        }
        awaitsRetry = true;
        LOG.warn(
                "Could not record which features the other hosts support: {}. No data is lost, but "
                        + "after a restart this host must learn it from them again. The write is "
                        + "retried every minute",
                failure.getMessage());
        EventLoop.Cancellation unused =
                logLoop.at(
                        clock.nanoTime() + RETRY_NANOS,
                        () -> {
                            awaitsRetry = false;
                            write();
                        });
    }
}
