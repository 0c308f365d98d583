package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.QueueLock.Hold;
import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.lease.LossWatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The locks that one call of {@link Coordination#lockAll} has taken. Close it in a
 * try-with-resources statement. Only the thread that locked may use it.
 *
 * <p>Each lock is an ordinary {@link FencedLock} of that thread, with its own token. If one is
 * lost, {@link #token} throws {@link LockLostException} for all of them, and so does {@link
 * #close}.
 *
 * @since 0.12
 */
public final class HeldLocks implements AutoCloseable {
    /** Ends the attempts if a maximum hold time is shorter than taking all the locks. */
    private static final int MAX_ATTEMPTS = 3;

    /** Lets a call that gives up during an outage end soon. Its releases go on. */
    private static final long GIVE_UP_NANOS = 500_000_000;

    private record Member(QueueLock lock, Hold hold) {
        /** The thread may have unlocked it, or acquired it again after a loss. */
        boolean isCurrent() {
            return hold.equals(lock.ownHold());
        }

        @Nullable LockLostException loss() {
            if (!hold.handle().isHeld() && !hold.handle().wasReleasedByHolder()) {
                return lock.lossOf(hold);
            }
            return isCurrent()
                    ? null
                    : new LockLostException(
                            lock.description()
                                    + " was unlocked before its call ended; another holder may"
                                    + " have run, so check the work done under it");
        }
    }

    private final Connection connection;
    private final Thread thread = Thread.currentThread();
    private final NavigableMap<String, Member> members = new TreeMap<>();
    private final LossWatch watch = new LossWatch();
    private boolean isClosed;

    private HeldLocks(Connection connection) {
        this.connection = connection;
    }

    /**
     * Takes locks in the order of their names, so that no two calls wait for each other. It starts
     * again if it loses one while it waits for the next, as a single waiter outlasts its lease.
     */
    static Optional<HeldLocks> acquire(
            Connection connection,
            NavigableMap<String, QueueLock> locks,
            @Nullable Duration timeout)
            throws InterruptedException {
        long startNanos = connection.clock().nanoTime();
        for (int attempt = 1; ; attempt++) {
            HeldLocks held = new HeldLocks(connection);
            boolean hasAll = false;
            try {
                if (!held.take(locks, timeout, startNanos)) {
                    return Optional.empty();
                }
                LockLostException loss = held.loss();
                hasAll = loss == null;
                if (loss == null) {
                    return Optional.of(held);
                } else if (attempt == MAX_ATTEMPTS) {
                    throw loss;
                }
            } finally {
                if (!hasAll) {
                    var _ = held.unlock(GIVE_UP_NANOS);
                }
            }
        }
    }

    private boolean take(
            NavigableMap<String, QueueLock> locks, @Nullable Duration timeout, long startNanos)
            throws InterruptedException {
        for (var entry : locks.entrySet()) {
            QueueLock lock = entry.getValue();
            if (!lock.lockWithin(timeout == null ? null : remainder(timeout, startNanos))) {
                return false;
            }
            Hold hold = Objects.requireNonNull(lock.ownHold());
            members.put(entry.getKey(), new Member(lock, hold));
            var _ = hold.handle().addTo(watch);
        }
        return true;
    }

    /** Never turns a timeout into zero, with which a call waits longer for an unreachable group. */
    private Duration remainder(Duration timeout, long startNanos) {
        long spentNanos = connection.clock().nanoTime() - startNanos;
        return timeout.isPositive()
                ? Duration.ofNanos(Math.max(1, TimeUnit.NANOSECONDS.convert(timeout) - spentNanos))
                : timeout;
    }

    /** Returns the names of the locks, in the order in which they were taken. */
    public SortedSet<String> names() {
        return Collections.unmodifiableSortedSet(members.navigableKeySet());
    }

    /**
     * Returns the fencing token of one of the locks.
     *
     * @throws LockLostException if any of the locks has been lost
     * @throws IllegalArgumentException if the name is not among {@link #names}
     */
    public long token(String name) {
        checkOpen();
        Member member = members.get(name);
        if (member == null) {
            throw new IllegalArgumentException(
                    "lock " + name + " is not among those of this call: " + names());
        }
        LockLostException loss = watch.mayHaveLoss() ? loss() : member.loss();
        if (loss != null) {
            throw loss;
        }
        return member.lock().token();
    }

    /**
     * Throws {@link LockLostException} unless the thread is certain to hold all the locks. Does not
     * contact the group.
     */
    public void checkHeld() {
        checkOpen();
        LockLostException loss = loss();
        if (loss != null) {
            throw loss;
        }
    }

    private @Nullable LockLostException loss() {
        return members.values().stream()
                .map(Member::loss)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /**
     * Unlocks all the locks. Further calls have no effect.
     *
     * @throws LockLostException if any of them has been lost. The others are unlocked even so
     */
    @Override
    public void close() {
        if (!isClosed) {
            checkOpen();
            LockLostException loss = unlock(connection.timeoutNanos());
            if (loss != null) {
                throw loss;
            }
        }
    }

    /** Releases the permits together, and returns the first loss. */
    private @Nullable LockLostException unlock(long waitNanos) {
        isClosed = true;
        LockLostException loss = loss();
        List<CompletableFuture<Void>> releases = new ArrayList<>();
        for (Member member : members.reversed().values()) {
            try {
                if (member.isCurrent() && member.lock().leave(member.hold())) {
                    releases.add(member.hold().handle().release());
                }
            } catch (LockLostException e) {
                loss = Objects.requireNonNullElse(loss, e);
            }
        }
        connection.awaitUpTo(
                waitNanos, CompletableFuture.allOf(releases.toArray(CompletableFuture<?>[]::new)));
        return loss;
    }

    private void checkOpen() {
        if (isClosed || !thread.equals(Thread.currentThread())) {
            throw new IllegalMonitorStateException(
                    "the current thread does not hold the locks " + names());
        }
    }
}
