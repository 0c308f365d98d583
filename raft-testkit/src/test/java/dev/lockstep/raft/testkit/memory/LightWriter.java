package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.engine.SimulationError;
import java.util.concurrent.CompletableFuture;

/** Writes one command at a time to the group without load. No write may be refused as overload. */
final class LightWriter {
    /** More than the 4 KiB that every group holds uncharged, so that the fair share decides. */
    private static final int CHARGED_BYTES = 4200;

    private static final int UNCHARGED_BYTES = 1024;

    private final int commandBytes;
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    private Overloaded refusal;

    LightWriter(MemoryPlan plan) {
        // Many groups with small commands may each hold little more than a charged write.
        boolean othersAreHeavy =
                plan.groups() <= 3 || plan.commandBytes() == plan.largestItemBytes();
        commandBytes = othersAreHeavy ? CHARGED_BYTES : UNCHARGED_BYTES;
    }

    /** Writes through a host, unless the last write is still pending. */
    void writeThrough(MemoryNode node) {
        if (last.isDone()) {
            last =
                    node.quietGroup()
                            .propose(Payload.wrap(new byte[commandBytes]))
                            .whenComplete(
                                    (result, error) -> {
                                        if (error instanceof Overloaded overloaded) {
                                            refusal = overloaded;
                                        }
                                    });
        }
    }

    void checkServed() {
        if (refusal != null) {
            throw new SimulationError(
                    "a light group's write of " + commandBytes + " bytes failed: " + refusal);
        }
    }
}
