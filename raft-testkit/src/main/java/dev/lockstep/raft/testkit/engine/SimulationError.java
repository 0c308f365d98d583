package dev.lockstep.raft.testkit.engine;

/** Thrown when a simulation violates an invariant or one of its tasks throws. */
public final class SimulationError extends AssertionError {
    private static final long serialVersionUID = 1;

    public SimulationError(String message) {
        super(message);
    }

    public SimulationError(String message, Throwable cause) {
        super(message + ": " + cause.getMessage(), cause);
    }
}
