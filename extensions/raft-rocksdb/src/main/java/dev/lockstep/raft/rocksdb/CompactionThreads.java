package dev.lockstep.raft.rocksdb;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.rocksdb.Env;
import org.rocksdb.Priority;

/** Sizes RocksDB's pool for compactions, which all stores of a process share. Thread-safe. */
final class CompactionThreads {
    /** A running compaction usually ends within this time once it is cancelled. */
    private static final long CANCEL_MILLIS = 250;

    /** At most doubles the running compactions, because the output of each needs free space. */
    private static final int MAX_ADDED = 2;

    private CompactionThreads() {}

    /** Keeps a rewrite from delaying RocksDB's own compactions, which have a single thread. */
    static synchronized void ensureSecond() {
        Env.getDefault().incBackgroundThreadsIfNeeded(2, Priority.LOW);
    }

    /**
     * Takes the lock that a cancelled compaction holds. A queued compaction ends only once it gets
     * a thread, and the Java API cannot dequeue it, so the pool grows until then.
     */
    static void lockAfterCancel(Lock compacting) {
        boolean isInterrupted = false;
        int added = 0;
        while (true) {
            try {
                if (compacting.tryLock(CANCEL_MILLIS, TimeUnit.MILLISECONDS)) {
                    break;
                }
                if (added < MAX_ADDED && Env.getDefault().getThreadPoolQueueLen(Priority.LOW) > 0) {
                    add(1);
                    added++;
                }
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (added > 0) {
            add(-added);
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static synchronized void add(int threads) {
        Env env = Env.getDefault();
        env.setBackgroundThreads(env.getBackgroundThreads(Priority.LOW) + threads, Priority.LOW);
    }
}
