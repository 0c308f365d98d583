package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;

/** The clock, timers and mailbox of a core loop, without access to its replicas. Thread-safe. */
public interface CoreScheduler {
    Clock clock();

    /** Runs the task on this loop, before the groups' turns of its batch. */
    void post(Runnable task);

    /**
     * Runs the task on this loop once the deadline has passed and the transport's loop has run
     * since. Otherwise a stall of that loop would look like a silent peer.
     */
    EventLoop.Cancellation at(long deadlineNanos, Runnable task);

    /** Runs the task like {@link #at} after a delay, unless the loop has closed by then. */
    void after(long nanos, Runnable task);

    /** Returns whether the caller runs on this loop. */
    boolean inLoop();

    /** Returns whether the caller runs on the loop that the transport lends to this host. */
    boolean inTransportLoop();
}
