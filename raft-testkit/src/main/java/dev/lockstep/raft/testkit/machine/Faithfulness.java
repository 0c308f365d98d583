package dev.lockstep.raft.testkit.machine;

import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Fails a test whose state a restore would change, even if no command has shown that yet. */
public final class Faithfulness {
    private Faithfulness() {}

    /** Returns what a restore of the snapshot would change, or null. */
    public static @Nullable String problemOf(SnapshotSource source) {
        List<String> warnings = source.warnings();
        return warnings.isEmpty()
                ? null
                : "a restore would change the state:\n  " + String.join("\n  ", warnings);
    }

    /** Throws an {@link AssertionError} if a restore would change the state. */
    public static void require(StateMachine machine) {
        SnapshotSource source = machine.snapshot();
        try {
            String problem = problemOf(source);
            if (problem != null) {
                throw new AssertionError(problem);
            }
        } finally {
            source.close();
        }
    }
}
