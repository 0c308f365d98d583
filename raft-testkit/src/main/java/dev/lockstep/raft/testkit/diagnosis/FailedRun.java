package dev.lockstep.raft.testkit.diagnosis;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A run that failed a check and has not been shrunk or explained yet. */
public final class FailedRun extends Exception {
    private static final long serialVersionUID = 1;
    private static final int KIND_CHARS = 24;

    private final Throwable error;
    private final String details;
    private final transient Supplier<@Nullable Finding> diagnosis;

    /**
     * Creates a failed run.
     *
     * @param diagnosis runs the experiments, which are too slow to repeat while shrinking
     */
    public FailedRun(
            Throwable error, String plan, String events, Supplier<@Nullable Finding> diagnosis) {
        super(error);
        this.error = error;
        this.details = "plan: " + plan + "\nlast events:\n" + events;
        this.diagnosis = diagnosis;
    }

    public Throwable error() {
        return error;
    }

    /** Returns the plan and the last events. */
    public String details() {
        return details;
    }

    /** Returns the bug in the state machine, or null if none was found. */
    public @Nullable Finding diagnose() {
        try {
            return diagnosis.get();
        } catch (RuntimeException e) {
            error.addSuppressed(e); // from the application's factory or view
            return null;
        }
    }

    /** Classifies the failure by its root cause, ignoring numbers that differ between runs. */
    public String kind() {
        Throwable cause = error;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String message = String.valueOf(cause.getMessage()).replaceAll("[0-9]+", "#");
        return cause.getClass().getSimpleName()
                + " "
                + message.substring(0, Math.min(message.length(), KIND_CHARS));
    }
}
