package dev.lockstep.raft.coordination.simulation;

import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Runs blocking code in virtual time. The thread runs only while the simulation waits for it. */
public final class SimulatedThread extends Thread {
    private final Semaphore resumed = new Semaphore(0);
    private final Semaphore suspended = new Semaphore(0);
    private final SimulatedProcess process;
    private final EventLoop loop;
    private final Body body;
    private boolean done;
    private boolean aborted;

    /** The thread's code. An exception fails the simulation. */
    public interface Body {
        void run() throws Exception;
    }

    SimulatedThread(SimulatedProcess process, Body body) {
        super(process.name());
        this.process = process;
        this.loop = process.loop("user");
        this.body = body;
        setDaemon(true);
    }

    static SimulatedThread current() {
        if (currentThread() instanceof SimulatedThread thread) {
            return thread;
        }
        throw new IllegalStateException("only code inside spawn or call may block");
    }

    @Override
    public void run() {
        resumed.acquireUninterruptibly();
        try {
            body.run();
        } catch (Throwable e) {
            if (!aborted) {
                process.time().fail(e);
            }
        } finally {
            done = true;
            suspended.release();
        }
    }

    /** Interrupts the thread from a simulation event. */
    public void interruptWait() {
        interrupt();
        wake();
    }

    void wake() {
        loop.execute(this::takeTurn);
    }

    void await(CompletableFuture<?> future, BooleanSupplier givenUp) {
        var unused = future.whenComplete((value, error) -> wake());
        suspendUntil(() -> future.isDone() || givenUp.getAsBoolean());
    }

    void suspendUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            if (aborted) {
                throw new AssertionError("the simulation has ended");
            }
            suspended.release();
            resumed.acquireUninterruptibly();
        }
    }

    /** Returns a future that completes, and wakes this thread, after a delay on its own clock. */
    CompletableFuture<Void> timer(long nanos) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        loop.at(
                process.clock().nanoTime() + Math.min(nanos, TimeUnit.DAYS.toNanos(1)),
                () -> {
                    due.complete(null);
                    takeTurn();
                });
        return due;
    }

    boolean isDone() {
        return done;
    }

    void abort() {
        aborted = true;
        takeTurn();
    }

    private void takeTurn() {
        if (!done) {
            resumed.release();
            suspended.acquireUninterruptibly();
        }
    }
}
