package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.client.callback.CallbackFuture;
import dev.lockstep.raft.coordination.client.callback.CallbackSource;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.Subscription;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows a key prefix through outages. It has one request or one delivery in progress at a time,
 * so a slow listener retains at most one page of events.
 */
public abstract class MapWatch implements Subscription, Feed {
    private static final Logger LOG = LoggerFactory.getLogger(MapWatch.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    final Connection connection;
    final String map;
    final String prefix;

    /** Pinned to the history to which the revision belongs. */
    volatile GroupClient view;

    volatile long revision;
    volatile boolean stopped;

    final CallbackSource source;

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile @Nullable CompletableFuture<?> pending;
    private volatile @Nullable CompletableFuture<?> poll;
    private volatile boolean endObserved;

    private MapWatch(Connection connection, GroupClient view, String map, String prefix) {
        this.view = view;
        this.connection = connection;
        this.map = map;
        this.prefix = MapFormat.checkPrefix(prefix);
        source = CallbackSource.listener("the watch of '" + prefix + "' in map " + map);
    }

    public static Subscription changes(
            Connection connection,
            GroupClient view,
            String map,
            String prefix,
            long afterRevision,
            Consumer<MapChange> listener) {
        return new Changes(connection, view, map, prefix, afterRevision, listener).start();
    }

    public static Subscription listings(
            Connection connection, String map, String prefix, Consumer<Listing> observer) {
        return new Listings(connection, map, prefix, observer).start();
    }

    /** Passes a page to the application, on a callback thread. */
    abstract void deliver(EventPage page);

    /** Prepares to continue after missing events, or returns false if that would leave a gap. */
    abstract boolean recover();

    final Subscription start() {
        connection.feeds().add(this);
        connection.standingWork().until(ended);
        Runnable deregister = connection.onClose(() -> stop(Connection.closedError()));
        Connection.always(ended, deregister);
        step(this::request);
        return this;
    }

    void request() {
        CompletableFuture<EventPage> next = view.nextEvents(MapFormat.topic(map, prefix), revision);
        poll = next;
        expect(
                next,
                page -> {
                    if (page.batches().isEmpty()) {
                        revision = page.throughIndex();
                        connection.loop().execute(() -> step(this::request));
                    } else {
                        // Many watches that wait for a blocked callback must not fill the heap.
                        Reference<EventPage> waiting = new SoftReference<>(page);
                        callBack(() -> deliverUnlessCollected(waiting));
                    }
                });
    }

    /** A collected page is requested again, because the revision has not advanced. */
    private void deliverUnlessCollected(Reference<EventPage> waiting) {
        EventPage page = waiting.get();
        if (page != null) {
            deliver(page);
        }
    }

    final <T> void expect(CompletableFuture<T> response, Consumer<T> handler) {
        pending = response;
        if (stopped) {
            response.cancel(false);
        }
        Connection.when(
                response,
                value -> {
                    pending = null;
                    poll = null;
                    step(() -> handler.accept(value));
                },
                cause -> step(() -> failed(cause)));
    }

    final void callBack(Runnable delivery) {
        connection
                .callbacks()
                .execute(
                        source,
                        () -> {
                            step(delivery);
                            step(this::request);
                        });
    }

    private void step(Runnable action) {
        try {
            if (!stopped) {
                action.run();
            }
        } catch (RuntimeException | Error e) {
            stop(e);
        }
    }

    private void failed(Throwable cause) {
        if (cause instanceof EventsCompacted ? recover() : Retry.isTransient(cause)) {
            connection.after(RETRY_NANOS, () -> step(this::request));
        } else {
            stop(cause);
        }
    }

    private void stop(@Nullable Throwable error) {
        stopped = true;
        connection.feeds().remove(this);
        CompletableFuture<?> request = pending;
        if (request != null) {
            request.cancel(false);
        }
        // A source's callbacks are serial, so this follows a delivery in progress.
        connection.callbacks().execute(source, () -> end(error));
    }

    private void end(@Nullable Throwable error) {
        if (error == null) {
            ended.complete(null);
        } else if (ended.completeExceptionally(error)
                && !endObserved
                && !(error instanceof NotDone notDone
                        && notDone.reason() == NotDone.Reason.CLOSED)) {
            LOG.warn(
                    "The watch of '{}' in map {} has ended at revision {}",
                    LogText.escape(prefix),
                    LogText.escape(map),
                    revision,
                    LogText.escapeMessages(error));
        }
    }

    @Override
    public final long index() {
        return revision;
    }

    @Override
    public final @Nullable CompletableFuture<?> poll() {
        return poll;
    }

    @Override
    public final CompletableFuture<Void> ended() {
        endObserved = true;
        return CallbackFuture.copyOf(ended, connection.callbacks(), source);
    }

    @Override
    public final void close() {
        stop(null);
    }

    private static final class Changes extends MapWatch {
        private final Consumer<MapChange> listener;

        Changes(
                Connection connection,
                GroupClient view,
                String map,
                String prefix,
                long afterRevision,
                Consumer<MapChange> listener) {
            super(connection, view, map, prefix);
            this.listener = listener;
            revision = afterRevision;
        }

        @Override
        void deliver(EventPage page) {
            for (EventBatch batch : page.batches()) {
                if (stopped) {
                    return;
                }
                listener.accept(MapFormat.change(map, batch));
                revision = batch.index();
                source.progressed();
            }
            revision = page.throughIndex();
        }

        @Override
        boolean recover() {
            return false;
        }
    }

    private static final class Listings extends MapWatch {
        private final Consumer<Listing> observer;
        private final Map<String, KeyValue> entries = new TreeMap<>();
        private boolean listed;

        Listings(Connection connection, String map, String prefix, Consumer<Listing> observer) {
            super(connection, connection.group(), map, prefix);
            this.observer = observer;
        }

        @Override
        void request() {
            if (listed) {
                super.request();
            } else {
                view = HistoryPinning.pin(connection.group());
                expect(
                        MapScan.list(connection, view, map, prefix),
                        listing -> callBack(() -> replace(listing)));
            }
        }

        private void replace(Listing listing) {
            listed = true;
            entries.clear();
            listing.entries().forEach(entry -> entries.put(entry.key(), entry));
            observer.accept(listing);
            revision = listing.revision();
        }

        @Override
        void deliver(EventPage page) {
            for (EventBatch batch : page.batches()) {
                MapChange change = MapFormat.change(map, batch);
                change.deletes().forEach(entries::remove);
                change.puts().forEach(entry -> entries.put(entry.key(), entry));
            }
            observer.accept(new Listing(List.copyOf(entries.values()), page.throughIndex(), false));
            revision = page.throughIndex();
        }

        @Override
        boolean recover() {
            listed = false;
            return true;
        }
    }
}
