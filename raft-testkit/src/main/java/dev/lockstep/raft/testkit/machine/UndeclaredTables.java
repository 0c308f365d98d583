package dev.lockstep.raft.testkit.machine;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.util.List;

/** Fails a test whose state machine uses a table that no deploy would check. */
public final class UndeclaredTables {
    private UndeclaredTables() {}

    /** Describes each such table that the state machine has used so far. */
    public static List<String> of(StateMachine machine) {
        return machine instanceof DurableStateMachine durable
                ? durable.storeFindings().stream()
                        .filter(finding -> finding.check().equals("tables"))
                        .map(HostFinding::message)
                        .toList()
                : List.of();
    }

    /** Throws an {@link AssertionError} if there is one. */
    public static void requireNone(StateMachine machine) {
        List<String> problems = of(machine);
        if (!problems.isEmpty()) {
            throw new AssertionError(String.join("\n", problems));
        }
    }
}
