package dev.lockstep.raft.testkit;

/**
 * Thrown when a simulation fails a check. The message begins with the cause, the faults and a line
 * of Java that replays them. It then names the report files and lists the last events. If the state
 * machine threw an exception, {@link #getCause} returns it.
 */
public final class SimulationFailure extends AssertionError {
    private static final long serialVersionUID = 1;

    SimulationFailure(String message, Throwable cause) {
        super(message, cause);
    }
}
