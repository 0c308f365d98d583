package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Records what happens during one call of {@link StateMachine#validateScheduledPayload}. It belongs
 * to the calling thread, because the application's wrappers lie between the caller and the code
 * that reports here.
 */
public final class TimerValidation {
    private static final ThreadLocal<@Nullable TimerValidation> CURRENT = new ThreadLocal<>();

    private @Nullable Exception refusal;
    private boolean hasReadVersion;

    /** Notes an exception from {@code validateProposed} that was not passed on. */
    public static void refusedForClients(Exception refusal) {
        TimerValidation current = CURRENT.get();
        if (current != null) {
            current.refusal = refusal;
        }
    }

    /** Notes that the application has asked for the lowest application version. */
    public static void versionRead() {
        TimerValidation current = CURRENT.get();
        if (current != null) {
            current.hasReadVersion = true;
        }
    }

    void run(StateMachine machine, Payload command) {
        CURRENT.set(this);
        try {
            UntrustedInput.validate(() -> machine.validateScheduledPayload(command));
        } finally {
            CURRENT.remove();
        }
    }

    /** Returns why a client could not send the command, or null. */
    public @Nullable Exception refusal() {
        return refusal;
    }

    public boolean hasReadVersion() {
        return hasReadVersion;
    }
}
