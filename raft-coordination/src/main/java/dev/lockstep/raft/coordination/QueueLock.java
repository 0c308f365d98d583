package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.state.PermitRequest;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;

/** A permit queue of capacity 1, with reentrancy counted in the client. */
final class QueueLock implements FencedLock {
    private final String name;
    private final PermitRequest request;
    private final Permits permits;

    /** Shared by all locks of a client, so that objects with the same name are one lock. */
    private final Map<Holder, Hold> holds;

    record Holder(String name, Thread thread) {}

    /** A thread's hold. It is replaceable once an acquisition has reported its loss. */
    record Hold(Permit permit, int count, boolean replaceable) {
        Hold withCount(int newCount) {
            return new Hold(permit, newCount, replaceable);
        }
    }

    QueueLock(String name, Permits permits, Map<Holder, Hold> holds) {
        this.name = name;
        this.permits = permits;
        this.holds = holds;
        request = new PermitRequest(PermitRequest.LOCK + name, 1, 1, "");
    }

    @Override
    public void lock() {
        if (!reenter()) {
            enter(permits.acquireUninterruptibly(request, null));
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        lockWithin(null);
    }

    @Override
    public boolean tryLock() {
        return reenter() || enter(permits.acquireUninterruptibly(request, Duration.ZERO));
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return lockWithin(Duration.ofNanos(unit.toNanos(time)));
    }

    private boolean lockWithin(@Nullable Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return reenter() || enter(permits.acquire(request, timeout));
    }

    private boolean enter(Optional<Permit> granted) {
        granted.ifPresent(permit -> holds.put(holder(), new Hold(permit, 1, false)));
        return granted.isPresent();
    }

    private boolean reenter() {
        Hold hold = holds.get(holder());
        if (hold == null || hold.replaceable()) {
            return false;
        }
        if (!hold.permit().isHeld()) {
            // A pooled thread that unlocks only if isHeldByCurrentThread() must not fail forever.
            holds.put(holder(), new Hold(hold.permit(), hold.count(), true));
            throw lossOf(hold);
        }
        holds.put(holder(), hold.withCount(Math.incrementExact(hold.count())));
        return true;
    }

    @Override
    public void unlock() {
        Hold hold = hold();
        if (hold.count() > 1) {
            holds.put(holder(), hold.withCount(hold.count() - 1));
            checkNotLost(hold);
        } else {
            holds.remove(holder());
            checkNotLost(hold);
            hold.permit().close();
        }
    }

    @Override
    public long token() {
        Hold hold = hold();
        checkNotLost(hold);
        return hold.permit().token();
    }

    @Override
    public boolean isHeldByCurrentThread() {
        Hold hold = holds.get(holder());
        return hold != null && hold.permit().isHeld();
    }

    @Override
    public int getHoldCount() {
        Hold hold = holds.get(holder());
        return hold == null ? 0 : hold.count();
    }

    @Override
    public boolean isLocked() {
        return permits.held(request.queue()) > 0;
    }

    @Override
    public CompletableFuture<Void> lost() {
        return hold().permit().lost();
    }

    @Override
    public CompletableFuture<Permit> acquireAsync() {
        return permits.acquireAsync(request);
    }

    @Override
    public CompletableFuture<Optional<Permit>> tryAcquireAsync(Duration timeout) {
        return permits.tryAcquireAsync(request, timeout);
    }

    @Override
    public Optional<Permit> tryAcquire(Duration timeout) throws InterruptedException {
        return permits.acquire(request, Objects.requireNonNull(timeout, "timeout"));
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException(
                "a distributed lock has no conditions; watch a map key instead");
    }

    private Holder holder() {
        return new Holder(name, Thread.currentThread());
    }

    private Hold hold() {
        Hold hold = holds.get(holder());
        if (hold == null) {
            throw new IllegalMonitorStateException("the current thread does not hold lock " + name);
        }
        return hold;
    }

    private void checkNotLost(Hold hold) {
        if (!hold.permit().isHeld()) {
            throw lossOf(hold);
        }
    }

    private LockLostException lossOf(Hold hold) {
        return new LockLostException(
                "lock "
                        + name
                        + " (token "
                        + hold.permit().token()
                        + ") was lost because its lease ended; another holder may have run, so check the work done under it");
    }
}
