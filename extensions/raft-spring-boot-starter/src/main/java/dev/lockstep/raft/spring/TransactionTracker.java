package dev.lockstep.raft.spring;

import static org.springframework.transaction.support.TransactionSynchronization.STATUS_COMMITTED;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_ROLLED_BACK;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_UNKNOWN;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

/**
 * Keeps the {@link OpenTransaction}s of one manager. Unlike a synchronization, it hears of a commit
 * after all {@code BEFORE_COMMIT} listeners have run.
 */
record TransactionTracker(PlatformTransactionManager manager)
        implements TransactionExecutionListener {
    /** Tracks a bean if it is a transaction manager that is not tracked yet. */
    static void addTo(@Nullable Object bean) {
        if (bean instanceof ConfigurableTransactionManager configurable
                && bean instanceof PlatformTransactionManager manager) {
            List<TransactionExecutionListener> listeners =
                    new ArrayList<>(configurable.getTransactionExecutionListeners());
            if (listeners.stream().noneMatch(TransactionTracker.class::isInstance)) {
                listeners.add(new TransactionTracker(manager));
                configurable.setTransactionExecutionListeners(listeners);
            }
        }
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        if (transaction.isNewTransaction()) { // and not a savepoint
            OpenTransaction.push(manager, transaction);
        }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        OpenTransaction open = OpenTransaction.of(transaction);
        if (open == null || failure != null) {
            end(transaction, STATUS_ROLLED_BACK);
            return;
        }
        open.begun();
        CallTransactions.bypassCaches();
        if (!transaction.isReadOnly()) {
            LockInterceptor.runningHolds().forEach(open::keep);
        }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        OpenTransaction open = OpenTransaction.of(transaction);
        if (open != null) {
            open.checkLocks();
        }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
        end(transaction, failure == null ? STATUS_COMMITTED : STATUS_UNKNOWN);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
        end(transaction, STATUS_ROLLED_BACK);
    }

    private static void end(TransactionExecution transaction, int status) {
        OpenTransaction open = OpenTransaction.of(transaction);
        if (open != null) {
            open.pop(status);
        }
    }
}
