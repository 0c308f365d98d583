package dev.lockstep.raft.testkit.diagnosis;

/** Wraps an exception from the application's state machine and names the call. */
final class MachineException extends RuntimeException {
    private static final long serialVersionUID = 1;

    MachineException(String call, Throwable cause) {
        super(call + " threw " + cause, cause);
    }

    Finding finding() {
        return new Finding(String.valueOf(getMessage()), getCause());
    }
}
