package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.LockLostException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps a lock until a transaction completes, and prevents the commit if the lock is lost. This is
 * the only class that needs {@code spring-tx}.
 */
final class TransactionHold implements TransactionSynchronization {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionHold.class);

    private final LockHold hold;

    private TransactionHold(LockHold hold) {
        this.hold = hold;
    }

    static boolean beginsTransactions(Object advice) {
        return advice instanceof TransactionInterceptor;
    }

    /** Shares the hold with the thread's transaction, if it has one. */
    static void register(LockHold hold) {
        if (TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.isActualTransactionActive()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionHold(hold));
            hold.retain();
        }
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        hold.checkedToken();
    }

    @Override
    public void afterCompletion(int status) {
        try {
            hold.release();
        } catch (LockLostException e) {
            // Spring passes no exception from here to the caller.
            if (status != STATUS_ROLLED_BACK) {
                LOG.warn("While a transaction was committing, {}", e.getMessage());
            }
        }
    }
}
