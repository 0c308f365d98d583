package dev.lockstep.raft.coordination.client.lease;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The work that is known to run under a client's acquisitions: a thread between locking and
 * unlocking, a function of {@code withLockAsync} until its stage completes, and a leader's
 * callback. The client revokes a lease only once that work has ended, and otherwise lets it expire.
 * Thread-safe.
 *
 * <p>Work is recorded before it checks that it may start, and a lease is invalidated before its
 * work is listed. Work that is not listed therefore never starts.
 */
public final class RunningWork {
    private final Set<Run> running = ConcurrentHashMap.newKeySet();

    /**
     * Records work until {@link Run#end}.
     *
     * @param thread the thread that does it, or null if it may run on any
     */
    public Run begin(Acquisition acquisition, @Nullable Thread thread) {
        Run run = new Run(acquisition, thread);
        running.add(run);
        return run;
    }

    /** Ends the work of a thread that closes its own client, and so cannot finish first. */
    public void excuseCurrentThread() {
        running.stream().filter(Run::isOnCurrentThread).forEach(Run::end);
    }

    /** Returns the work whose permits would pass on if a lease were revoked. */
    List<Run> under(KeptLease lease) {
        return running.stream().filter(run -> run.needs(lease)).toList();
    }

    /** Returns a future that completes when the present work under a lease has ended. */
    CompletableFuture<Void> ended(KeptLease lease) {
        return CompletableFuture.allOf(
                under(lease).stream().map(Run::ended).toArray(CompletableFuture<?>[]::new));
    }

    /** One piece of work. */
    public final class Run {
        private final Acquisition acquisition;
        private final @Nullable Thread thread;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        private Run(Acquisition acquisition, @Nullable Thread thread) {
            this.acquisition = acquisition;
            this.thread = thread;
        }

        public boolean isOnCurrentThread() {
            return Thread.currentThread().equals(thread);
        }

        public CompletableFuture<Void> ended() {
            return ended;
        }

        public void end() {
            running.remove(this);
            ended.complete(null);
        }

        String description() {
            return acquisition.description();
        }

        private boolean needs(KeptLease lease) {
            return lease.equals(acquisition.lease)
                    && !acquisition.withdrawn
                    && (thread == null || thread.isAlive());
        }
    }
}
