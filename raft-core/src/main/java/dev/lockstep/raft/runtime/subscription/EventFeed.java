package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.runtime.request.PendingCall;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves a replica's events, and parks the calls for which there are none yet. Thread-safe.
 *
 * <p>A parked call has no matching event up to the applied index, whatever the buffer has evicted.
 * Its caller does not know that, and could not resume from its older index on another replica.
 * Parked calls therefore get an empty page when the log has advanced: after a delay, at a snapshot,
 * when half of the buffer has turned over, and before the replica closes.
 *
 * <p>The apply thread only hands calls to the completion loop. Pages are built and futures
 * completed from there.
 */
public final class EventFeed {
    private static final long PROGRESS_NANOS = 1_000_000_000;

    /** Limits timed progress pages to 2,000 a second. */
    private static final long PROGRESS_NANOS_PER_CALL = 500_000;

    private final PendingCall.Group group;
    private final ObjLongConsumer<Runnable> timer;
    private final EventMemory memory;

    /** Null until the first event or call. */
    private volatile @Nullable EventBuffer buffer;

    /** The last index that was skipped, for a buffer that is created later. */
    private long skippedIndex;

    private final PrefixIndex<Poll> parked = new PrefixIndex<>();

    /** The index up to which events are served. It stands still while they are withheld. */
    private volatile long appliedIndex;

    private long publishedIndex;
    private boolean isWithheld;
    private volatile @Nullable NotDone difference;
    private volatile @Nullable NotDone failure;
    private volatile @Nullable NotDone removal;
    private boolean wasMember;
    private boolean progressScheduled;
    private long unreportedBytes;

    private record Poll(String prefix, long afterIndex, PendingCall<EventPage> call) {}

    /** Creates a feed. The timer is thread-safe and runs a task after a delay in nanoseconds. */
    public EventFeed(PendingCall.Group group, EventMemory memory, ObjLongConsumer<Runnable> timer) {
        this.group = group;
        this.timer = timer;
        this.memory = memory;
    }

    private EventBuffer buffer() {
        EventBuffer existing = buffer;
        return existing == null ? createBuffer() : existing;
    }

    private synchronized EventBuffer createBuffer() {
        EventBuffer created = buffer;
        if (created == null) {
            created = new EventBuffer(group.group(), memory);
            created.skipTo(skippedIndex);
            if (failure != null) {
                created.close();
            }
            buffer = created;
        }
        return created;
    }

    /** Returns the next page. Cancelling the future unparks the call. */
    public CompletableFuture<EventPage> next(String prefix, long afterIndex) {
        Supplier<CompletableFuture<EventPage>> poll = () -> poll(prefix, afterIndex);
        return PlatformThread.call(DirectCalls.isActive() ? () -> DirectCalls.start(poll) : poll);
    }

    private CompletableFuture<EventPage> poll(String prefix, long afterIndex) {
        try {
            requireServing();
            EventPage page = buffer().read(prefix, afterIndex, appliedIndex);
            return page.batches().isEmpty()
                    ? park(prefix, afterIndex, page.throughIndex())
                    : ManagedFuture.completed(expectNext(prefix, page));
        } catch (NotDone e) {
            return ManagedFuture.failed(e);
        } finally {
            untrack(prefix, afterIndex);
        }
    }

    /** Protects a subscriber from the eviction of other topics until it calls for its next page. */
    private EventPage expectNext(String prefix, EventPage page) {
        buffer().expect(prefix, page.throughIndex());
        return page;
    }

    private void untrack(String prefix, long index) {
        EventBuffer existing = buffer;
        if (existing != null) {
            existing.evictedTopics().untrack(prefix, index);
        }
    }

    /** Returns an empty page at the index with which a read barrier completes. */
    public CompletableFuture<EventPage> at(Supplier<CompletableFuture<Long>> barrier) {
        NotDone refusal = refusal();
        if (refusal != null) {
            return ManagedFuture.failed(refusal);
        }
        PendingCall<EventPage> call = newCall();
        call.needsQuorum();
        CompletableFuture<?> unused =
                barrier.get()
                        .whenComplete(
                                (index, error) -> {
                                    Throwable cause =
                                            error != null
                                                    ? error
                                                    : PlatformThread.call(() -> serve(call, index));
                                    if (cause != null) { // the completion loop may have closed
                                        call.future().completeExceptionally(cause);
                                    }
                                });
        return call.future();
    }

    private synchronized @Nullable NotDone serve(PendingCall<EventPage> call, long index) {
        NotDone refusal = refusal();
        if (refusal == null) {
            call.deliver(() -> call.future().complete(new EventPage(List.of(), index)));
        }
        return refusal;
    }

    private synchronized CompletableFuture<EventPage> park(
            String prefix, long afterIndex, long scannedIndex) {
        requireServing();
        // Only the events that arrived during the caller's scan are read under the lock.
        EventPage page = buffer().read(prefix, scannedIndex, appliedIndex);
        if (!page.batches().isEmpty()) {
            return ManagedFuture.completed(expectNext(prefix, page));
        }
        Poll poll = new Poll(prefix, afterIndex, newCall());
        parked.add(prefix, poll);
        CompletableFuture<?> unused =
                poll.call()
                        .future()
                        .whenComplete((result, e) -> PlatformThread.run(() -> ended(poll, e)));
        if (afterIndex < appliedIndex) {
            scheduleProgress();
        }
        return poll.call().future();
    }

    private PendingCall<EventPage> newCall() {
        return PendingCall.readOnly(group, PendingCall.Route.CORE_APPLY_COMPLETION);
    }

    /** A caller that timed out or lost its connection calls again; one that cancelled does not. */
    private void ended(Poll poll, @Nullable Throwable error) {
        unpark(poll);
        if (error != null
                && !(error instanceof CancellationException || error instanceof NotDone)) {
            buffer().expect(poll.prefix(), poll.afterIndex());
        }
    }

    private synchronized void unpark(Poll poll) {
        parked.remove(poll.prefix(), poll);
    }

    synchronized int parkedCalls() {
        return parked.size();
    }

    /** Adds the events of the next command that has any. */
    synchronized void publish(EventBatch batch) {
        if (batch.index() <= publishedIndex) {
            return; // a durable store was rebuilt from an older snapshot
        }
        long keptBytes = buffer().sizeBytes();
        long addedBytes = buffer().add(batch, isWithheld && difference == null);
        publishedIndex = batch.index();
        if (isWithheld) {
            return;
        }
        unreportedBytes += addedBytes;
        appliedIndex = batch.index();
        for (PublishedEvent event : batch.events()) {
            wake(parked.matching(event.topic()), batch.index() - 1);
        }
        boolean evicted = buffer().sizeBytes() < keptBytes + addedBytes;
        long capacityBytes =
                evicted
                        ? Math.max(buffer().sizeBytes(), EventBuffer.PAGE_BYTES)
                        : EventBuffer.CAPACITY_BYTES;
        if (unreportedBytes >= Math.min(capacityBytes, EventBuffer.CAPACITY_BYTES) / 2) {
            reportProgress();
        }
    }

    /** Records that all events up to the index have been published. */
    public synchronized void applied(long index) {
        publishedIndex = Math.max(publishedIndex, index);
        if (!isWithheld) {
            appliedIndex = publishedIndex;
            scheduleProgress();
        }
    }

    /** Sets whether calls wait for new events, because the state has not been compared. */
    public synchronized void withhold(boolean withholds) {
        isWithheld = withholds;
        long before = appliedIndex;
        if (!withholds && before < publishedIndex) {
            appliedIndex = publishedIndex;
            wake(parked.all(), before);
        }
    }

    /** Discards the events so far, which a state that differed has published. */
    public synchronized void dropAll() {
        dropThrough(publishedIndex);
    }

    /** Fails calls with a cause while the state differs. */
    public synchronized void refuse(@Nullable NotDone cause) {
        difference = cause;
        if (cause != null) {
            failParked(cause);
        }
    }

    /** Records that the state has reached the index without running the commands up to it. */
    public synchronized void skipTo(long index) {
        if (index > publishedIndex) {
            dropThrough(index);
        }
    }

    private void dropThrough(long index) {
        long before = appliedIndex;
        skippedIndex = index;
        if (buffer != null) {
            buffer.skipTo(index);
        }
        publishedIndex = index;
        appliedIndex = index;
        wake(parked.all(), before);
    }

    /** Serves calls that have no matching event up to {@code quietIndex}. */
    private void wake(List<Poll> polls, long quietIndex) {
        for (Poll poll : polls) {
            if (poll.afterIndex() < appliedIndex) {
                unpark(poll);
                String prefix = poll.prefix();
                long afterIndex = Math.max(poll.afterIndex(), quietIndex);
                deliver(
                        poll,
                        () -> expectNext(prefix, buffer().read(prefix, afterIndex, appliedIndex)));
            }
        }
    }

    /** Gives an empty page to each parked call whose index is before the applied index. */
    public synchronized void reportProgress() {
        unreportedBytes = 0;
        EventPage progress = new EventPage(List.of(), appliedIndex);
        for (Poll poll : parked.all()) {
            if (poll.afterIndex() < appliedIndex) {
                unpark(poll);
                EventPage page = expectNext(poll.prefix(), progress);
                deliver(poll, () -> page);
            }
        }
    }

    private void scheduleProgress() {
        if (!progressScheduled && buffer != null && parked.size() > 0) {
            progressScheduled = true;
            timer.accept(
                    this::progressDue,
                    Math.max(PROGRESS_NANOS, parked.size() * PROGRESS_NANOS_PER_CALL));
        }
    }

    private synchronized void progressDue() {
        progressScheduled = false;
        reportProgress();
    }

    /** Refuses calls while a former member is outside the group, because it receives no entries. */
    public synchronized void membershipChanged(boolean isMember) {
        if (isMember) {
            wasMember = true;
            removal = null;
        } else if (wasMember) {
            NotDone cause =
                    new NotDone(
                            NotDone.Reason.CLOSED,
                            "this replica was removed from group "
                                    + group.group()
                                    + " and receives no more events; resume on a member");
            removal = cause;
            failParked(cause);
        }
    }

    /** Fails parked and future calls. */
    public synchronized void fail(NotDone cause) {
        if (failure == null) {
            failure = cause;
            failParked(cause);
            if (buffer != null) {
                buffer.close();
            }
        }
    }

    /** Starts again without events after {@link #fail}, for a replica that was reset. */
    public synchronized void reopen() {
        buffer = null;
        skippedIndex = 0;
        appliedIndex = 0;
        publishedIndex = 0;
        isWithheld = false;
        difference = null;
        unreportedBytes = 0;
        wasMember = false;
        removal = null;
        failure = null;
    }

    private void failParked(NotDone cause) {
        if (cause.reason() == NotDone.Reason.CLOSED) { // a halted replica may have diverged
            reportProgress();
        }
        for (Poll poll : parked.all()) {
            unpark(poll);
            poll.call().deliver(() -> poll.call().future().completeExceptionally(cause));
        }
    }

    private @Nullable NotDone refusal() {
        return failure != null ? failure : removal != null ? removal : difference;
    }

    private void requireServing() {
        NotDone refusal = refusal();
        if (refusal != null) {
            throw refusal;
        }
    }

    private void deliver(Poll poll, Supplier<EventPage> page) {
        PendingCall<EventPage> call = poll.call();
        call.deliver(
                () -> {
                    try {
                        EventPage built = PlatformThread.call(page);
                        if (!call.future().complete(built)) {
                            PlatformThread.run(() -> untrack(poll.prefix(), built.throughIndex()));
                        }
                        if (!built.batches().isEmpty()) {
                            call.forgetResult(); // the host lists a finished call for a while
                        }
                    } catch (EventsCompacted e) {
                        call.future().completeExceptionally(e);
                    }
                });
    }
}
