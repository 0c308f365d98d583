package dev.lockstep.raft.runtime;

import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The executor that the user gave for callbacks. A future must end, so what it refuses runs all the
 * same: in a loop that is begun for that, since it may block, and no other loop of the host may.
 */
final class UsersExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(UsersExecutor.class);

    /** One that is full refuses thousands in a second. */
    private static final long PAUSE_NANOS = 30_000_000_000L;

    /** The application's executor, while the current thread runs a callback for it. */
    private static final ThreadLocal<@Nullable Executor> CURRENT = new ThreadLocal<>();

    private final Executor users;
    private final Supplier<EventLoop> begin;
    private final Clock clock;

    /** Runs what was refused; null until something was. */
    private @Nullable EventLoop refused;

    private boolean closed;

    /** How many were refused since that was last told. */
    private long untold;

    private boolean toldEver;
    private long toldNanos;

    /**
     * @param begin a loop for what is refused
     */
    UsersExecutor(Executor users, Supplier<EventLoop> begin, Clock clock) {
        this.users = users;
        this.begin = begin;
        this.clock = clock;
    }

    @Override
    public void execute(Runnable callback) {
        Runnable telling = () -> runMarked(callback);
        try {
            users.execute(telling);
        } catch (Throwable e) {
            tell(e);
            runRefused(telling);
        }
    }

    private void runMarked(Runnable callback) {
        Executor outer = CURRENT.get();
        CURRENT.set(users);
        try {
            callback.run();
        } finally {
            CURRENT.set(outer);
        }
    }

    boolean isRunningOnCurrentThread() {
        return users.equals(CURRENT.get());
    }

    private void runRefused(Runnable telling) {
        EventLoop loop = loop();
        if (loop == null) {
            telling.run();
        } else {
            loop.execute(telling);
        }
    }

    /** Null where there is none: the host has ended, or there are too many threads already. */
    private synchronized @Nullable EventLoop loop() {
        if (refused == null && !closed) {
            try {
                refused = begin.get();
            } catch (Throwable e) {
                return null; // that it was refused is told already
            }
        }
        return refused;
    }

    private void tell(Throwable why) {
        long times;
        synchronized (this) {
            untold++;
            long now = clock.nanoTime();
            if (toldEver && now - toldNanos < PAUSE_NANOS) {
                return;
            }
            times = untold;
            untold = 0;
            toldEver = true;
            toldNanos = now;
        }
        Thrown.log(
                LOG,
                Level.WARN,
                "The executor for callbacks has refused {} since that was last told; what it"
                        + " refuses runs on one thread of the host",
                times,
                why);
    }

    /** Whether the caller is a callback that was refused. */
    synchronized boolean inLoop() {
        return refused != null && refused.inLoop();
    }

    /** Ends the loop. What is refused from then on runs where it is told. */
    void close() {
        EventLoop last;
        synchronized (this) {
            closed = true;
            last = refused;
        }
        if (last != null) {
            last.close();
        }
    }
}
