package dev.lockstep.raft.spring;

import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * The lock of Spring Integration's {@code LockRegistryLeaderInitiator}, which stands for a
 * leadership. It must have no hold limit: the initiator notices a loss only at its next heartbeat,
 * and leads beside its successor until then. A follower polls it twice a second, without spans.
 */
record InitiatorLock(Lock delegate) implements Lock {
    private static final String INITIATOR =
            "org.springframework.integration.support.leader.LockRegistryLeaderInitiator";

    /** Leaves room for proxies and decorators around the registry. */
    private static final int MAX_FRAMES = 64;

    /**
     * Returns whether the current thread is obtaining an initiator's delegate. Only the stack
     * tells, because applications pass one registry to initiators and to other users. The initiator
     * obtains its lock in a constructor; its other methods call the application's listeners, whose
     * locks are ordinary ones.
     */
    static boolean isRequested() {
        return StackWalker.getInstance()
                .walk(frames -> frames.limit(MAX_FRAMES).anyMatch(InitiatorLock::createsInitiator));
    }

    private static boolean createsInitiator(StackWalker.StackFrame frame) {
        return frame.getClassName().startsWith(INITIATOR) && frame.getMethodName().equals("<init>");
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return MicrometerTracing.untraced(() -> delegate.tryLock(time, unit));
    }

    @Override
    public boolean tryLock() {
        return MicrometerTracing.untraced(delegate::tryLock);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        delegate.lockInterruptibly();
    }

    @Override
    public void lock() {
        delegate.lock();
    }

    @Override
    public void unlock() {
        delegate.unlock();
    }

    @Override
    public Condition newCondition() {
        return delegate.newCondition();
    }
}
