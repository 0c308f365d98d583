package dev.lockstep.raft.testkit;

import static java.util.stream.Collectors.joining;

import java.util.List;

/**
 * Thrown when a simulation fails a check. The message states the violation, how to replay the run,
 * its faults and its last events.
 */
public final class SimulationFailure extends AssertionError {
    private static final long serialVersionUID = 1;

    private final String what;

    SimulationFailure(
            long seed,
            String replay,
            String plan,
            List<FaultAction> actions,
            String recent,
            Throwable cause) {
        super(
                String.format(
                        "seed %d: %s%nreplay it with: %s%nplan: %s%nfaults:%n%s%nlast events:%n%s",
                        seed,
                        cause.getMessage(),
                        replay,
                        plan,
                        actions.stream().map(FaultAction::toString).collect(joining("\n")),
                        recent),
                cause);
        this.what = String.valueOf(cause.getMessage());
    }

    private SimulationFailure(String message, SimulationFailure cause) {
        super(message, cause.getCause());
        this.what = cause.what;
    }

    /** Returns a copy whose message also describes the shrunk run. */
    SimulationFailure shrunk(String shorter) {
        return new SimulationFailure(getMessage() + "\n" + shorter, this);
    }

    /** Returns the violation without the run's details. */
    String what() {
        return what;
    }
}
