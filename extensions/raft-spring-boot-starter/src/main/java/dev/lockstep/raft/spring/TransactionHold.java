package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.LockLostException;
import org.springframework.transaction.support.TransactionSynchronization;

/** Keeps a lock until a transaction completes, and prevents the commit if the lock is lost. */
final class TransactionHold implements TransactionSynchronization {
    final LockHold hold;

    TransactionHold(LockHold hold) {
        this.hold = hold;
        hold.retain();
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        hold.locks.checkHeld();
    }

    @Override
    public void afterCompletion(int status) {
        if (status == STATUS_COMMITTED) {
            hold.recordCommit();
        }
        try {
            hold.release();
        } catch (LockLostException e) {
            // The transaction has failed, and its caller gets that exception.
        }
    }
}
