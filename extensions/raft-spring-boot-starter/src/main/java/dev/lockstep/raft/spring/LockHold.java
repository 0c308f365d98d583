package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;

/**
 * The hold of one {@link WithLock} call, shared by the call and its transaction. Confined to the
 * calling thread.
 *
 * <p>A thread that has lost a lock can acquire it again in a nested call, which replaces all its
 * earlier holds. Only the token tells that this hold is then gone.
 */
final class LockHold {
    private final FencedLock lock;
    private final String name;
    private final long token;
    private int owners = 1;

    /** Takes over one acquisition of the current thread. */
    LockHold(FencedLock lock, String name) {
        this.lock = lock;
        this.name = name;
        try {
            this.token = lock.token();
        } catch (LockLostException e) {
            lock.unlock(); // gives up the lost hold, and reports the loss too
            throw e;
        }
    }

    /** Returns the token, or throws {@link LockLostException}. */
    long checkedToken() {
        if (lock.getHoldCount() == 0 || lock.token() != token) {
            throw gone();
        }
        return token;
    }

    /** Keeps the lock for one more call of {@link #release}. */
    void retain() {
        owners++;
    }

    /** Unlocks for the last owner, to which it reports a loss by {@link LockLostException}. */
    void release() {
        if (--owners > 0) {
            return;
        }
        if (lock.getHoldCount() == 0 || isReplaced()) {
            throw gone();
        }
        lock.unlock();
    }

    private boolean isReplaced() {
        try {
            return lock.token() != token;
        } catch (LockLostException e) {
            return false; // a lost hold must be unlocked too
        }
    }

    private LockLostException gone() {
        return new LockLostException(
                "lock "
                        + name
                        + " (token "
                        + token
                        + ") was lost, or unlocked by the method; another holder may have run, so"
                        + " check the work done under it");
    }
}
