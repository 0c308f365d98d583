package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.request.DerivedCall;
import dev.lockstep.raft.runtime.subscription.StandingTask;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Requests a page, delivers it, and only then requests the next, so that a slow subscriber retains
 * one page at most.
 *
 * <p>The pages of many slow subscribers can outlive the replica's buffer and exceed the heap, so a
 * page is only softly reachable. If it is collected, its remaining events are requested again.
 */
final class PagedSubscription implements Subscription {
    private static final Logger LOG = Loggers.of(PagedSubscription.class);

    private final GroupClient group;
    private final String prefix;
    private final Executor executor;
    private final Consumer<EventBatch> subscriber;
    private final StandingTask open;
    private final CompletableFuture<Void> ended = new ManagedFuture<>();

    /** Turns recursion into a loop when pages are ready and the executor runs tasks inline. */
    private final AtomicInteger requests = new AtomicInteger();

    private volatile long index;
    private volatile boolean closed;
    private volatile @Nullable CompletableFuture<EventPage> pending;

    private PagedSubscription(
            GroupClient group,
            String prefix,
            long index,
            Executor executor,
            Consumer<EventBatch> subscriber) {
        this.group = group;
        this.prefix = Objects.requireNonNull(prefix, "topicPrefix");
        this.index = index;
        this.executor = Objects.requireNonNull(executor, "executor");
        this.subscriber = Objects.requireNonNull(subscriber, "subscriber");
        open = new StandingTask();
    }

    static Subscription start(
            GroupClient group,
            String prefix,
            long afterIndex,
            Executor executor,
            Consumer<EventBatch> subscriber) {
        if (afterIndex < 0) {
            throw new IllegalArgumentException(
                    "afterIndex ("
                            + afterIndex
                            + ") must not be negative; to skip past events, use subscribeFromNow");
        }
        PagedSubscription subscription =
                new PagedSubscription(
                        HistoryPinning.pin(group), prefix, afterIndex, executor, subscriber);
        subscription.request();
        return subscription;
    }

    /** Subscribes at the current index, and leaves nothing running if the caller gives up. */
    static CompletableFuture<Subscription> startNow(
            GroupClient group, String prefix, Consumer<EventBatch> subscriber) {
        Objects.requireNonNull(subscriber, "subscriber");
        GroupClient pinned = HistoryPinning.pin(group);
        CompletableFuture<Subscription> started =
                pinned.nextEvents(prefix, EventPage.NOW)
                        .thenApply(now -> pinned.subscribe(prefix, now.throughIndex(), subscriber));
        CompletableFuture<Subscription> result = started.newIncompleteFuture();
        StandingTask starting = new StandingTask();
        DerivedCall.whenComplete(
                started,
                result,
                (subscription, error) -> {
                    if (error == null) {
                        result.complete(subscription);
                    } else {
                        result.completeExceptionally(
                                error instanceof CompletionException ? error.getCause() : error);
                    }
                });
        CompletableFuture<?> unused =
                result.whenComplete(
                        (subscription, error) -> {
                            starting.end();
                            if (error != null) {
                                CompletableFuture<?> unusedClose =
                                        started.thenAccept(Subscription::close);
                            }
                        });
        return result;
    }

    private void request() {
        if (requests.getAndIncrement() > 0) {
            return;
        }
        try {
            do {
                if (closed) {
                    ended.complete(null);
                    return;
                }
                CompletableFuture<EventPage> next = group.nextEvents(prefix, index);
                pending = next;
                if (closed) {
                    next.cancel(false);
                }
                CompletableFuture<?> unused = next.whenComplete(this::received);
            } while (requests.decrementAndGet() > 0);
        } catch (Throwable e) {
            fail(e);
        }
    }

    private void received(EventPage page, @Nullable Throwable error) {
        pending = null;
        try {
            if (closed) {
                ended.complete(null);
            } else if (error != null) {
                executor.execute(() -> fail(error));
            } else if (page.batches().isEmpty()) {
                index = page.throughIndex(); // progress must not wait for a busy executor
                request();
            } else {
                executor.execute(
                        new Delivery(
                                new SoftReference<>(page),
                                page.batches().get(0).index(),
                                this::deliver));
            }
        } catch (Throwable e) {
            fail(error == null ? e : error);
        }
    }

    /** Holds a page without keeping it reachable. Tests clear it as the collector would. */
    record Delivery(Reference<EventPage> page, long firstIndex, Consumer<Delivery> target)
            implements Runnable {
        @Override
        public void run() {
            target.accept(this);
        }
    }

    private void deliver(Delivery delivery) {
        try {
            int next = 0;
            while (!closed && deliverBatch(delivery, next)) {
                next++;
            }
            request();
        } catch (Throwable e) {
            fail(e);
        }
    }

    /** Returns false at the end of the page, or if the page was collected. */
    private boolean deliverBatch(Delivery delivery, int position) {
        EventPage page = delivery.page().get();
        if (page == null) {
            index = Math.max(index, delivery.firstIndex() - 1);
            return false;
        }
        if (position == page.batches().size()) {
            index = page.throughIndex();
            return false;
        }
        EventBatch batch = page.batches().get(position);
        page = null; // an interpreted frame would keep it reachable while the subscriber blocks
        subscriber.accept(batch);
        index = batch.index();
        return true;
    }

    private void fail(Throwable error) {
        Throwable cause =
                error instanceof CompletionException && error.getCause() != null
                        ? error.getCause()
                        : error;
        boolean observed = ended.getNumberOfDependents() > 0;
        ended.completeExceptionally(cause);
        open.end();
        if (!observed
                && !(cause instanceof NotDone notDone
                        && notDone.reason() == NotDone.Reason.CLOSED)) {
            Throwables.log(
                    LOG,
                    Level.WARN,
                    "{}: the subscription to '{}' has ended at index {}",
                    group.id(),
                    prefix,
                    index,
                    cause);
        }
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        closed = true;
        open.end();
        CompletableFuture<EventPage> next = pending;
        if (next != null) {
            next.cancel(false);
        }
    }
}
