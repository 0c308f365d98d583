package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.spi.EventLoop;

/** Stops the host if a JVM error interrupts a task of a loop, or prevents its submission. */
record GuardedLoop(EventLoop delegate, FailStop failStop, boolean stopsWithHost)
        implements EventLoop {
    @Override
    public void execute(Runnable task) {
        try {
            delegate.execute(() -> run(task));
        } catch (VirtualMachineError | LinkageError e) {
            failStop.fail(e);
            throw e;
        }
    }

    @Override
    public Cancellation at(long deadlineNanos, Runnable task) {
        try {
            return delegate.at(deadlineNanos, () -> run(task));
        } catch (VirtualMachineError | LinkageError e) {
            failStop.fail(e);
            throw e;
        }
    }

    private void run(Runnable task) {
        if (!stopsWithHost || !failStop.hasFailed()) {
            failStop.runTask(task);
        }
    }

    @Override
    public boolean inLoop() {
        return delegate.inLoop();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
