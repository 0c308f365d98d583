package dev.lockstep.raft.testkit.cluster;

import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Kills or isolates one random node at a time and restores it after a random delay. */
final class RandomFaults {
    private static final long LEAST_MILLIS = 100;
    private static final long MOST_MILLIS = 4_000;

    private final RaftCluster cluster;
    private final Environment environment;
    private final RandomGenerator random;
    private final DeferredFailures complaints;
    private @Nullable String victim;
    private boolean killed;
    private boolean over;

    RandomFaults(
            RaftCluster cluster,
            Environment environment,
            RandomGenerator random,
            DeferredFailures complaints) {
        this.cluster = cluster;
        this.environment = environment;
        this.random = random;
        this.complaints = complaints;
    }

    /** Schedules the next step, which reschedules itself. */
    void later() {
        environment.later(
                Duration.ofMillis(LEAST_MILLIS + random.nextLong(MOST_MILLIS - LEAST_MILLIS)),
                this::turn);
    }

    private synchronized void turn() {
        if (over) {
            return;
        }
        try {
            if (victim == null) {
                inject();
            } else {
                heal();
            }
        } catch (RuntimeException | Error e) { // would go unreported on this thread
            Throwable cause = e.getCause();
            complaints.add(
                    "disturb() could not stop or restore a node: "
                            + e
                            + (cause == null ? "" : "; " + cause));
        }
        later();
    }

    private void inject() {
        List<String> running = cluster.running();
        if (running.isEmpty()) {
            return;
        }
        String node = running.get(random.nextInt(running.size()));
        killed = random.nextBoolean();
        victim = node;
        if (killed) {
            cluster.kill(node);
        } else {
            cluster.isolate(node);
        }
    }

    /** Stops injecting faults without undoing the current one. */
    synchronized void end() {
        over = true;
    }

    /** Restarts or reconnects the affected node. */
    synchronized void heal() {
        String node = victim;
        if (node != null && killed) {
            cluster.start(node);
        } else if (node != null) {
            cluster.connect(node);
        }
        victim = null;
    }
}
