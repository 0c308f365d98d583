package dev.lockstep.raft.testkit.engine;

/**
 * Thrown when a simulated process crashes during a call. It is an {@link Error}, so that exception
 * handlers do not treat it as recoverable. Code that runs during unwinding has no effect outside
 * the process.
 */
public final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;

    public SimulatedCrash(String where) {
        super(where, null, false, false);
    }
}
