package dev.lockstep.raft.runtime;

import dev.lockstep.raft.runtime.logging.Loggers;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/** Stops a host's extensions before the host, and closes them after it, in reverse start order. */
public final class ExtensionShutdown {
    private static final Logger LOG = Loggers.of(ExtensionShutdown.class);

    private final List<Steps> started = new CopyOnWriteArrayList<>();
    private final AtomicBoolean closing = new AtomicBoolean();

    private record Steps(Runnable stop, Runnable close) {}

    public void add(Runnable stop, Runnable close) {
        started.add(0, new Steps(stop, close));
    }

    public boolean hasBegun() {
        return closing.get();
    }

    public void close(HostRuntime runtime, Duration timeout) throws IOException {
        List<Steps> running;
        synchronized (this) { // a caller that holds this lock can add steps after hasBegun
            running = closing.getAndSet(true) ? List.of() : started;
        }
        running.forEach(steps -> guarded(steps.stop()));
        try {
            runtime.close(timeout);
        } finally {
            running.forEach(steps -> guarded(steps.close()));
        }
    }

    private static void guarded(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A host extension failed to stop; the host closes regardless", e);
        }
    }
}
