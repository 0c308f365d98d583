package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.spi.EventLoop;

/** Runs all callbacks on one loop, which keeps a simulation deterministic. */
record CallbackLoop(EventLoop loop) implements Callbacks {
    @Override
    public void execute(CallbackSource source, Runnable task) {
        loop.execute(task);
    }

    @Override
    public boolean prepareToWait(CallbackSource source) {
        return !loop.inLoop();
    }

    @Override
    public void close() {
        loop.close();
    }
}
