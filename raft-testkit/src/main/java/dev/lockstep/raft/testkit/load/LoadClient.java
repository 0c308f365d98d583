package dev.lockstep.raft.testkit.load;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Proposes commands, and fails the run on any outcome but success or {@link Overloaded}. */
final class LoadClient {
    /** Commands are sent in batches at this interval, which saves events. */
    private static final long TICK_NANOS = 200 * LoadPlan.MILLI;

    private final VirtualTime time;
    private final RaftGroup group;
    private final Payload command;
    private long limit;
    private long sent;
    private long succeeded;
    private long rejected;

    LoadClient(VirtualTime time, RaftGroup group, int commandBytes) {
        this.time = time;
        this.group = group;
        this.command = Payload.wrap(new byte[commandBytes]);
    }

    /** Starts sending at a fixed average interval, without waiting for results. */
    void start(long commands, long intervalNanos) {
        limit = commands;
        tick(time.now(), intervalNanos);
    }

    void stop() {
        limit = sent;
    }

    boolean isDone() {
        return succeeded + rejected == limit;
    }

    long succeeded() {
        return succeeded;
    }

    long rejected() {
        return rejected;
    }

    private void tick(long startNanos, long intervalNanos) {
        long due = Math.min(limit, 1 + (time.now() - startNanos) / intervalNanos);
        for (; sent < due; sent++) {
            CompletableFuture<?> unused =
                    group.propose(command)
                            .handle(
                                    (result, error) -> {
                                        count(error);
                                        return result;
                                    });
        }
        if (sent < limit) {
            time.after(TICK_NANOS, "client", () -> tick(startNanos, intervalNanos));
        }
    }

    private void count(@Nullable Throwable error) {
        if (error == null) {
            succeeded++;
        } else if (error instanceof Overloaded) {
            rejected++;
        } else {
            time.fail(
                    new SimulationError(
                            "a command failed without a fault, after " + this + ": " + error));
        }
    }

    @Override
    public String toString() {
        return sent + " sent, " + succeeded + " succeeded, " + rejected + " rejected";
    }
}
