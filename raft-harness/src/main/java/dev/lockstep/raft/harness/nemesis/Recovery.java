package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Waits for a cluster to reach a state, retrying requests that fail. */
final class Recovery {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    /** One attempt, which throws if the state has not been reached. */
    interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    private final Cluster cluster;
    private final Ticker ticker;
    private final Duration timeout;

    Recovery(Cluster cluster, Ticker ticker, Duration timeout) {
        this.cluster = cluster;
        this.ticker = ticker;
        this.timeout = timeout;
    }

    String leader() throws IOException {
        return cluster.leader().orElseThrow(() -> new IOException("no node is the leader"));
    }

    String awaitLeader() throws InterruptedException {
        return retry("a leader", this::leader);
    }

    void awaitAllReady() throws InterruptedException {
        for (String node : cluster.application().nodesInService(cluster.nodes())) {
            await(node + " to serve reads", () -> cluster.isReady(node));
        }
    }

    void await(String goal, Attempt<Boolean> reached) throws InterruptedException {
        retry(
                goal,
                () -> {
                    if (!reached.run()) {
                        throw new IOException("no progress");
                    }
                    return true;
                });
    }

    <T> T retry(String goal, Attempt<T> attempt) throws InterruptedException {
        long start = ticker.nanoTime();
        while (true) {
            try {
                return attempt.run();
            } catch (IOException e) {
                List<String> exits = cluster.unexpectedExits();
                long elapsedNanos = ticker.nanoTime() - start;
                if (!exits.isEmpty() || elapsedNanos >= timeout.toNanos()) {
                    throw new RecoveryException(
                            "gave up waiting for "
                                    + goal
                                    + " after "
                                    + TimeUnit.NANOSECONDS.toSeconds(elapsedNanos)
                                    + " s ("
                                    + (exits.isEmpty() ? e.getMessage() : String.join("; ", exits))
                                    + "); see the node logs",
                            e);
                }
            }
            ticker.sleep(RETRY_INTERVAL);
        }
    }
}
