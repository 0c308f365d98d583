package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.Payload;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a thread's writes to a group in order while one of them waits for the window of a renewing
 * session. Its later writes then wait in the same queue, however they are made. Thread-safe and
 * lock-free.
 */
public final class WriteOrder {
    private static final ConcurrentNavigableMap<Place, Waiting> LATEST =
            new ConcurrentSkipListMap<>(
                    Comparator.comparingLong(Place::thread).thenComparingLong(Place::queue));

    /** Set while a thread sends the writes of a queue, which are not its own. */
    private static final ThreadLocal<@Nullable Boolean> SENDING = new ThreadLocal<>();

    /** A thread's part of a queue. */
    public record Place(long thread, long queue) {}

    /** A write that waits in a queue. */
    public interface Waiting {
        /** Returns the {@link CallResources#orderScope} of its group. */
        Object scope();

        /** Queues a write of the current thread behind this one. */
        <T> CompletableFuture<T> append(
                Payload command, Function<Payload, CompletableFuture<T>> send);
    }

    private WriteOrder() {}

    /** Returns the write that the current thread's next one must follow, or null. */
    public static @Nullable Waiting before(Object scope) {
        if (LATEST.isEmpty() || SENDING.get() != null) {
            return null;
        }
        long thread = Thread.currentThread().threadId();
        return LATEST.subMap(new Place(thread, 0), new Place(thread + 1, 0)).values().stream()
                .filter(write -> write.scope().equals(scope))
                .findFirst()
                .orElse(null);
    }

    /** Records that a write of the current thread waits in the queue with a given positive ID. */
    public static Place add(long queue, Waiting write) {
        Place place = new Place(Thread.currentThread().threadId(), queue);
        LATEST.put(place, write);
        return place;
    }

    public static void remove(Place place, Waiting write) {
        LATEST.remove(place, write);
    }

    /** Sends a write whose turn has come. */
    public static <T> T send(Supplier<T> sending) {
        Boolean outer = SENDING.get();
        SENDING.set(true);
        try {
            return sending.get();
        } finally {
            SENDING.set(outer);
        }
    }
}
