package dev.lockstep.raft.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A transaction that this thread has begun, with the locks that it keeps. Spring shows only the
 * innermost transaction, but a method can also write to one of another manager, or to one that has
 * committed and still has its connection.
 */
final class OpenTransaction implements TransactionSynchronization {
    private static final ThreadLocal<OpenTransaction> INNERMOST = new ThreadLocal<>();

    final PlatformTransactionManager manager;
    private final TransactionExecution execution;
    private final @Nullable OpenTransaction enclosing = INNERMOST.get();
    private final List<TransactionHold> holds = new ArrayList<>();

    /** Those that were bound before it began, and afterwards those that it has bound. */
    private Set<Object> resources = boundResources();

    private boolean completed;

    private OpenTransaction(PlatformTransactionManager manager, TransactionExecution execution) {
        this.manager = manager;
        this.execution = execution;
    }

    static void push(PlatformTransactionManager manager, TransactionExecution execution) {
        INNERMOST.set(new OpenTransaction(manager, execution));
    }

    static @Nullable OpenTransaction of(TransactionExecution execution) {
        OpenTransaction each = INNERMOST.get();
        while (each != null && !each.execution.equals(execution)) {
            each = each.enclosing;
        }
        return each;
    }

    /** Returns the transaction whose commit or rollback this thread is reporting to listeners. */
    static @Nullable OpenTransaction completing() {
        OpenTransaction innermost = INNERMOST.get();
        return innermost != null && innermost.completed ? innermost : null;
    }

    /** Returns the transactions that a statement on this thread can join. */
    static List<OpenTransaction> joinable() {
        List<OpenTransaction> joinable = new ArrayList<>();
        List<PlatformTransactionManager> managers = new ArrayList<>();
        for (OpenTransaction each = INNERMOST.get(); each != null; each = each.enclosing) {
            if (!managers.contains(each.manager)
                    && !each.completed
                    && boundResources().containsAll(each.resources)) {
                joinable.add(each);
            }
            managers.add(each.manager);
        }
        return joinable;
    }

    /** Returns the holders of this thread's connections and persistence contexts. */
    static Set<Object> boundResources() {
        Set<Object> holders = Collections.newSetFromMap(new IdentityHashMap<>(4));
        holders.addAll(TransactionSynchronizationManager.getResourceMap().values());
        return holders;
    }

    void begun() {
        Set<Object> earlier = resources;
        resources = boundResources();
        resources.removeIf(earlier::contains);
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(this);
        }
    }

    void keep(LockHold hold) {
        holds.add(new TransactionHold(hold));
    }

    Stream<LockHold> keptHolds() {
        return holds.stream().map(kept -> kept.hold);
    }

    void checkLocks() {
        holds.forEach(hold -> hold.beforeCommit(false));
    }

    /** First, so that a listener's locked method finds the transaction completed. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
        completed = true;
    }

    @Override
    public void afterCompletion(int status) {
        completed = true;
        holds.forEach(hold -> hold.afterCompletion(status));
        holds.clear();
    }

    void pop(int status) {
        if (enclosing == null) {
            INNERMOST.remove();
        } else {
            INNERMOST.set(enclosing);
        }
        afterCompletion(status);
    }
}
