package dev.lockstep.raft.harness.coordination;

import static dev.lockstep.raft.harness.coordination.LockScenario.NAME;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Records each loss of the lease behind a client's locks. It holds an uncontended lock for that,
 * because a client that only waits would not notice a loss.
 */
final class LeaseProbe {
    private final ScenarioClient client;
    private final Coordination coordination;
    private @Nullable Permit permit;
    private long lastValidNanos;

    LeaseProbe(ScenarioClient client, Coordination coordination) {
        this.client = client;
        this.coordination = coordination;
    }

    /** Returns whether the lease is valid, and records it if the lease was lost. */
    boolean check() {
        long now = client.now();
        if (permit == null) {
            return false;
        }
        if (permit.isHeld()) {
            lastValidNanos = now;
            return true;
        }
        permit = null;
        client.record(Request.of(NAME, "lease", LeaseCheck.LOSS), Response.ok(""), lastValidNanos);
        return false;
    }

    /** Checks the lease, and waits for the next one if there is none. */
    boolean checkOrReplace(Duration timeout) throws InterruptedException {
        if (!check()) {
            lastValidNanos = client.now();
            // The lost lease may still hold the previous name.
            String name = "probe-" + client.id() + "-" + lastValidNanos;
            permit = coordination.lock(name).tryAcquire(timeout).orElse(null);
        }
        return check();
    }
}
