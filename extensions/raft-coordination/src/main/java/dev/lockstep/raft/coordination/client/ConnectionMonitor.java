package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.client.callback.CallbackSource;
import dev.lockstep.raft.coordination.client.callback.Callbacks;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventLoop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells listeners whether a client's view is current.
 *
 * <p>Silence on a watch proves nothing, so the monitor probes with linearizable reads, which go to
 * the replica that serves the watches. A response shows that the replica had applied all that was
 * committed when the probe was sent. The view is current as of that time once every feed has either
 * reached the probe's index or waited for events throughout a probe, and the callbacks queued until
 * then have started.
 *
 * <p>The monitor has no timer and sends nothing while it has no listener. Its state is confined to
 * the connection's loop. Listeners have their own threads, because a blocked callback is one of the
 * things that they must hear of.
 */
public final class ConnectionMonitor<S> {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionMonitor.class);

    /** Every version answers it, and it reveals nothing. */
    private static final Payload PROBE = PermitTable.grants(0);

    private static final int PROBES_PER_LIMIT = 5;

    private final Connection connection;
    private final long limitNanos;
    private final States<S> states;

    /** Changed by the caller, so that a removal also stops the notifications that are queued. */
    private final Set<Consumer<S>> listeners = new CopyOnWriteArraySet<>();

    private @Nullable Run run;

    /** The values that listeners receive. */
    public record States<S>(S connected, S suspended, S closed) {}

    private record Probe(long sentNanos, long index) {}

    private record Waiting(Feed feed, @Nullable Future<?> poll) {
        boolean hasReached(Probe probe) {
            return (poll != null && !poll.isDone()) || feed.index() >= probe.index();
        }
    }

    public ConnectionMonitor(Connection connection, Duration limit, States<S> states) {
        this.states = states;
        this.connection = connection;
        limitNanos = limit.toNanos();
    }

    public synchronized void add(Consumer<S> listener) {
        connection.checkOpen();
        if (listeners.add(listener)) {
            connection.loop().execute(() -> added(listener));
        }
    }

    public synchronized void remove(Consumer<S> listener) {
        if (listeners.remove(listener)) {
            connection.loop().execute(() -> removed(listener));
        }
    }

    private void added(Consumer<S> listener) {
        if (run == null) {
            run = new Run();
            run.add(listener);
            run.start();
        } else {
            run.add(listener);
        }
    }

    private void removed(Consumer<S> listener) {
        if (run != null && run.audience.remove(listener) != null && run.audience.isEmpty()) {
            run.stop();
        }
    }

    /** The monitoring from the first listener's arrival until the last one's departure. */
    private final class Run {
        final Map<Consumer<S>, CallbackSource> audience = new LinkedHashMap<>();
        private final Callbacks notifications = connection.newCallbacks("coordination-state");
        private Runnable deregister = () -> {};
        private EventLoop.Cancellation nextProbe = () -> {};
        private EventLoop.Cancellation expiry = () -> {};
        private @Nullable S state;
        private @Nullable Probe previous;
        private long currentNanos = connection.clock().nanoTime();
        private boolean inCallbacks;

        /** The latest probe that was answered while another waited for the callbacks. */
        private @Nullable Probe unconfirmed;

        private boolean warned;
        private boolean stopped;

        void start() {
            deregister =
                    connection.onClose(
                            () -> {
                                change(states.closed());
                                stop();
                            });
            if (!stopped) {
                currentAsOf(currentNanos);
                probe();
            }
        }

        void stop() {
            stopped = true;
            run = null;
            deregister.run();
            nextProbe.cancel();
            expiry.cancel();
            notifications.execute(notifications::close);
        }

        void add(Consumer<S> listener) {
            CallbackSource source = CallbackSource.listener("a connection listener");
            audience.put(listener, source);
            if (state != null) {
                tell(listener, source, state);
            }
        }

        /** Does not wait for the last probe, which may be stuck on a host that is cut off. */
        private void probe() {
            nextProbe = connection.after(limitNanos / PROBES_PER_LIMIT, this::probe);
            long sentNanos = connection.clock().nanoTime();
            List<Waiting> feeds =
                    connection.feeds().stream()
                            .map(feed -> new Waiting(feed, feed.poll()))
                            .toList();
            connection.on(
                    connection.read(PROBE),
                    response -> answered(new Probe(sentNanos, response.index()), feeds),
                    this::failed);
        }

        private void answered(Probe probe, List<Waiting> feeds) {
            warned = false;
            Probe earlier = previous;
            previous = probe;
            // A busy feed is always a little behind the newest probe.
            if (allReached(feeds, probe)) {
                confirmAfterCallbacks(probe);
            } else if (earlier != null && allReached(feeds, earlier)) {
                confirmAfterCallbacks(earlier);
            }
        }

        private boolean allReached(List<Waiting> feeds, Probe probe) {
            return feeds.stream()
                    .allMatch(
                            each ->
                                    each.hasReached(probe)
                                            || !connection.feeds().contains(each.feed()));
        }

        /** One at a time, so that a blocked callback does not let them pile up. */
        private void confirmAfterCallbacks(Probe probe) {
            if (inCallbacks) {
                unconfirmed =
                        unconfirmed == null || probe.sentNanos() - unconfirmed.sentNanos() > 0
                                ? probe
                                : unconfirmed;
            } else {
                inCallbacks = true;
                connection.callbacks().execute(() -> connection.dispatch(() -> confirm(probe)));
            }
        }

        private void confirm(Probe probe) {
            inCallbacks = false;
            if (stopped) {
                return;
            }
            // To end a suspension, a probe must stay current until the next one can be answered.
            long reserveNanos =
                    states.suspended().equals(state) ? limitNanos / PROBES_PER_LIMIT : 0;
            if (probe.sentNanos() - currentNanos >= 0
                    && connection.clock().nanoTime() - probe.sentNanos()
                            < limitNanos - reserveNanos) {
                currentAsOf(probe.sentNanos());
                change(states.connected());
            }
            Probe next = unconfirmed;
            unconfirmed = null;
            if (next != null) {
                confirmAfterCallbacks(next);
            }
        }

        private void currentAsOf(long nanos) {
            currentNanos = nanos;
            expiry.cancel();
            expiry = connection.loop().at(nanos + limitNanos, () -> change(states.suspended()));
        }

        private void failed(Throwable failure) {
            if (!stopped && !warned && !Retry.isTransient(failure)) {
                warned = true;
                LOG.warn(
                        "Cannot check the connection to group {}, so it counts as suspended: {}",
                        connection.group().id(),
                        failure.toString());
            }
        }

        private void change(S next) {
            if (!next.equals(state)) {
                state = next;
                audience.forEach((listener, source) -> tell(listener, source, next));
            }
        }

        private void tell(Consumer<S> listener, CallbackSource source, S news) {
            notifications.execute(
                    source,
                    () -> {
                        try {
                            if (listeners.contains(listener)) {
                                listener.accept(news);
                            }
                        } catch (RuntimeException e) {
                            LOG.warn("A connection listener failed on {}", news, e);
                        }
                    });
        }
    }
}
