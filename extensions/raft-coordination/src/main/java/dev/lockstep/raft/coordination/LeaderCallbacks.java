package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.spi.EventLoop;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running callbacks of {@link LeaderElection#join}. A closing client or candidate keeps their
 * leaderships in the group until they return, so that a successor does not work beside them.
 * Thread-safe.
 */
final class LeaderCallbacks {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderCallbacks.class);

    /** Half of the default lease TTL, so a stuck callback delays a successor less than a crash. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Connection connection;
    private final Queue<Run> running = new ConcurrentLinkedQueue<>();

    LeaderCallbacks(Connection connection) {
        this.connection = connection;
    }

    /** Records that the current thread runs a callback until {@link Run#end}. */
    Run begin(String election) {
        Run run = new Run(election);
        running.add(run);
        return run;
    }

    /** Ends the wait for a callback that closes its own client, and so cannot return first. */
    void excuseCurrentThread() {
        running.stream().filter(Run::isOnCurrentThread).forEach(Run::end);
    }

    /** Returns a future that completes once {@link Run#stopped} has for every callback. */
    CompletableFuture<Void> stopped() {
        return CompletableFuture.allOf(
                running.stream().map(Run::stopped).toArray(CompletableFuture<?>[]::new));
    }

    /** One call of a callback. */
    final class Run {
        private final String election;
        private final Thread thread = Thread.currentThread();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        private Run(String election) {
            this.election = election;
        }

        boolean isOnCurrentThread() {
            return thread.equals(Thread.currentThread());
        }

        boolean hasEnded() {
            return ended.isDone();
        }

        void end() {
            running.remove(this);
            ended.complete(null);
        }

        /** Returns a future that completes when the callback returns or its time is up. */
        CompletableFuture<Void> stopped() {
            EventLoop.Cancellation timer = connection.after(GRACE_NANOS, this::giveUp);
            Connection.always(ended, () -> connection.dispatch(timer::cancel));
            return ended;
        }

        private void giveUp() {
            if (!ended.isDone()) {
                LOG.warn(
                        "The callback of election {} has not returned {} s after its candidate or"
                                + " client was closed. Its leadership is released, so the next"
                                + " leader may work beside it. Check permit.isHeld() more often, or"
                                + " stop the work before you close",
                        LogText.escape(election),
                        TimeUnit.NANOSECONDS.toSeconds(GRACE_NANOS));
                end();
            }
        }
    }
}
