package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.HistoryChanged;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers a query's response and then a topic's events, on the loop. After any failure, such as
 * compacted events or another history of the group, it starts again with the query.
 */
public final class EventFeed implements Feed {
    private static final Logger LOG = LoggerFactory.getLogger(EventFeed.class);
    private static final long MIN_DELAY_NANOS = 10_000_000;
    private static final long MAX_DELAY_NANOS = 1_000_000_000;

    private final Connection connection;
    private final Payload query;
    private final String topic;
    private final Consumer<Payload> consumer;
    private Consumer<Throwable> refused = failure -> {};
    private Runnable historyChanged = () -> {};
    private Runnable deregister = () -> {};
    private volatile @Nullable CompletableFuture<EventPage> parked;
    private volatile long index;

    /** The index before each unfinished delivery, oldest first. */
    private final Queue<Long> heldIndexes = new ConcurrentLinkedQueue<>();

    private long delayNanos = MIN_DELAY_NANOS;
    private boolean warned;
    private boolean closed;

    public EventFeed(
            Connection connection, Payload query, String topic, Consumer<Payload> consumer) {
        this.connection = connection;
        this.query = query;
        this.topic = topic;
        this.consumer = consumer;
    }

    /** Sets, before the start, a handler for failures that a retry is unlikely to overcome. */
    public void onRefusal(Consumer<Throwable> handler) {
        refused = handler;
    }

    /** Sets, before the start, a handler that runs when the group has another history. */
    public void onHistoryChange(Runnable handler) {
        historyChanged = handler;
    }

    public void start() {
        connection
                .loop()
                .execute(
                        () -> {
                            connection.feeds().add(this);
                            deregister = connection.onClose(this::stop);
                            read();
                        });
    }

    public void close() {
        connection.loop().execute(this::stop);
    }

    /** Counts the feed as behind, from the update being consumed until {@link #delivered}. */
    public void deliveryPending() {
        heldIndexes.add(index);
    }

    /** Ends the oldest pending delivery. */
    public void delivered() {
        heldIndexes.remove();
    }

    @Override
    public long index() {
        long latest = index;
        Long held = heldIndexes.peek();
        return held == null ? latest : Math.min(latest, held);
    }

    @Override
    public @Nullable CompletableFuture<?> poll() {
        CompletableFuture<?> latest = parked;
        return heldIndexes.isEmpty() ? latest : null;
    }

    private void stop() {
        closed = true;
        connection.feeds().remove(this);
        deregister.run();
        if (parked != null) {
            parked.cancel(false);
        }
    }

    private void read() {
        if (!closed) {
            GroupClient view = HistoryPinning.pin(connection.group());
            connection.on(
                    connection.read(view, query),
                    state -> {
                        consumer.accept(state.answer());
                        follow(view, state.index());
                    },
                    this::failed);
        }
    }

    private void follow(GroupClient view, long afterIndex) {
        if (!closed) {
            index = afterIndex;
            parked = view.nextEvents(topic, afterIndex);
            connection.on(parked, page -> deliver(view, page), this::failed);
        }
    }

    private void deliver(GroupClient view, EventPage page) {
        delayNanos = MIN_DELAY_NANOS;
        warned = false;
        for (EventBatch batch : page.batches()) {
            batch.events().forEach(event -> consumer.accept(event.data()));
        }
        follow(view, page.throughIndex());
    }

    private void failed(Throwable failure) {
        if (closed) {
            return;
        }
        if (failure instanceof HistoryChanged) {
            index = 0;
            historyChanged.run();
        }
        boolean lasting = !Retry.isTransient(failure) && !(failure instanceof EventsCompacted);
        if (lasting) {
            refused.accept(failure);
        }
        if (lasting && !warned) {
            warned = true;
            LOG.warn(
                    "Cannot follow {}; retrying: {}",
                    LogText.escape(topic),
                    LogText.escape(failure));
        }
        connection.after(delayNanos, this::read);
        delayNanos = Math.min(2 * delayNanos, MAX_DELAY_NANOS);
    }
}
