package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.direct.DirectCompletion;
import dev.lockstep.raft.spi.CallTracer;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records calls as Micrometer observations, which a tracing bridge turns into OpenTelemetry or
 * Brave spans. Pass groups to {@link #wrap(GroupClient)}, and this object to {@code
 * Coordination.Builder.tracer}. Thread-safe.
 */
public final class MicrometerTracing implements CallTracer {
    private static final Logger LOG = LoggerFactory.getLogger(MicrometerTracing.class);
    private static final ThreadLocal<@Nullable Boolean> UNTRACED = new ThreadLocal<>();

    private final ObservationRegistry registry;
    private final Supplier<Executor> context;
    private final AtomicBoolean warned = new AtomicBoolean();

    private MicrometerTracing(ObservationRegistry registry, Supplier<Executor> context) {
        this.registry = Objects.requireNonNull(registry, "registry");
        this.context = Objects.requireNonNull(context, "context");
    }

    /** Returns a tracer that makes the caller's observation current in callbacks. */
    public static MicrometerTracing of(ObservationRegistry registry) {
        return of(registry, () -> Runnable::run);
    }

    /**
     * Returns a tracer that also restores a context that is not an observation.
     *
     * @param context runs on the caller's thread, and returns an executor that runs tasks inline in
     *     that thread's context
     */
    public static MicrometerTracing of(ObservationRegistry registry, Supplier<Executor> context) {
        return new MicrometerTracing(registry, context);
    }

    /**
     * Returns a view that traces proposals and reads, including those of its sessions and typed
     * views. The view of a {@link RaftGroup} is one too. A group that is already traced is returned
     * as it is.
     */
    public GroupClient wrap(GroupClient group) {
        if (!group.callTracer().equals(NONE)) {
            return group;
        }
        if (group instanceof RaftGroup local) {
            return new TracedRaftGroup(local, this);
        }
        return group instanceof DirectCompletion remote
                ? new TracedGroup.Remote(group, remote, this)
                : new TracedGroup(group, this);
    }

    /** Wraps a local group like {@link #wrap(GroupClient)}. Closing the view closes the group. */
    public RaftGroup wrap(RaftGroup group) {
        return (RaftGroup) wrap((GroupClient) group);
    }

    /**
     * Runs housekeeping, such as a health check, on the current thread. The Lockstep calls that it
     * starts there get no span from any tracer of this class.
     *
     * @return the result of {@code calls}
     */
    public static <T, E extends Throwable> T untraced(Observation.CheckedCallable<T, E> calls)
            throws E {
        Boolean outer = UNTRACED.get();
        UNTRACED.set(true);
        try {
            return calls.call();
        } finally {
            UNTRACED.set(outer);
        }
    }

    @Override
    public Span start(GroupId group, String operation, @Nullable String name) {
        if (UNTRACED.get() != null) {
            return Span.NONE;
        }
        try {
            Observation observation =
                    Observation.createNotStarted("lockstep." + operation, registry)
                            .lowCardinalityKeyValue("outcome", "pending")
                            // A host may have thousands of groups, and each low-cardinality value
                            // gets a timer.
                            .highCardinalityKeyValue("group", group.name());
            if (name != null) {
                observation.highCardinalityKeyValue("name", name);
            }
            return new ObservedCall(observation.start());
        } catch (RuntimeException e) {
            warn(e);
            return Span.NONE;
        }
    }

    @Override
    public Executor captureContext() {
        try {
            Observation caller = registry.getCurrentObservation();
            Executor other = context.get();
            return task -> runIn(caller, other, task);
        } catch (RuntimeException e) {
            warn(e);
            return Runnable::run;
        }
    }

    private void runIn(@Nullable Observation caller, Executor other, Runnable task) {
        AtomicBoolean started = new AtomicBoolean();
        Runnable once =
                () -> {
                    if (!started.getAndSet(true)) {
                        task.run();
                    }
                };
        Observation.Scope scope = Observation.Scope.NOOP;
        try {
            try {
                if (caller != null) {
                    scope = caller.openScope();
                }
                other.execute(once);
            } finally {
                scope.close();
            }
        } catch (RuntimeException e) {
            warn(e);
        } finally {
            once.run(); // a faulty handler must not lose the call's result
        }
    }

    private void warn(RuntimeException failure) {
        if (!warned.getAndSet(true)) {
            LOG.warn("Tracing failed, so spans may be missing. Calls are not affected", failure);
        }
    }

    private final class ObservedCall implements Span {
        private final Observation observation;
        private final AtomicBoolean ended = new AtomicBoolean();

        ObservedCall(Observation observation) {
            this.observation = observation;
        }

        @Override
        public void end(@Nullable Throwable failure) {
            if (failure == null) {
                stop("success", null);
            } else if (failure instanceof CompletionException && failure.getCause() != null) {
                end(failure.getCause());
            } else if (failure instanceof CancellationException) {
                stop("cancelled", null);
            } else if (failure instanceof NotDone) {
                stop("not_done", failure);
            } else {
                stop(failure instanceof OutcomeUnknown ? "unknown" : "error", failure);
            }
        }

        @Override
        public void endNotAcquired() {
            stop("not_acquired", null);
        }

        private void stop(String outcome, @Nullable Throwable error) {
            if (ended.getAndSet(true)) {
                return;
            }
            try {
                observation.lowCardinalityKeyValue("outcome", outcome);
                if (error != null) {
                    observation.error(error);
                }
                observation.stop();
            } catch (RuntimeException e) {
                warn(e);
            }
        }
    }
}
