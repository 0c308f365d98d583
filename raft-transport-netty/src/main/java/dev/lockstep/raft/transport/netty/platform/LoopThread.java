package dev.lockstep.raft.transport.netty.platform;

import io.netty.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * Creates the thread of an event loop, and reports its unexpected end. Netty 4.1 ends a loop after
 * an {@link Error}, and on a full heap does not even complete its termination future.
 */
public final class LoopThread implements ThreadFactory {
    private static final long POLL_MILLIS = 100;

    private final String name;
    private final Consumer<Throwable> onFailure;

    /** Allocated in advance, because the heap may be full when it is needed. */
    private final Throwable unexpectedEnd =
            new IllegalStateException("Netty's event loop has ended; Netty logs the cause");

    private volatile boolean endExpected;
    private volatile boolean ended;

    public LoopThread(String name, Consumer<Throwable> onFailure) {
        this.name = name;
        this.onFailure = onFailure;
    }

    @Override
    public Thread newThread(Runnable loop) {
        Thread starter = NetworkThreads.loopStarter(() -> run(loop), name);
        starter.setDaemon(Thread.currentThread().isDaemon());
        return starter;
    }

    private void run(Runnable loop) {
        try {
            loop.run();
            if (!endExpected) {
                onFailure.accept(unexpectedEnd);
            }
        } catch (Throwable e) {
            onFailure.accept(e);
        } finally {
            ended = true;
        }
    }

    public void expectEnd() {
        endExpected = true;
    }

    /** Waits for a future of the loop, or for the thread's end. */
    public void await(Future<?> future) {
        while (!ended && !future.isDone()) {
            future.awaitUninterruptibly(POLL_MILLIS);
        }
    }
}
