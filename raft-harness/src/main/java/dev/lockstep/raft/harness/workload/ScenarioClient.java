package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryWriter;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Gives one client of a {@link Scenario} the cluster's addresses, its pace and the history. */
public final class ScenarioClient {
    private final int id;
    private final RandomGenerator random;
    private final Shared run;

    record Shared(
            List<InetSocketAddress> nodes,
            Path directory,
            HistoryWriter history,
            CountDownLatch stop,
            long originNanos,
            long intervalNanos) {}

    ScenarioClient(int id, RandomGenerator random, Shared run) {
        this.id = id;
        this.random = random;
        this.run = run;
    }

    /** Returns a number that is unique within the run. */
    public int id() {
        return id;
    }

    /** Returns the client addresses of all nodes. */
    public List<InetSocketAddress> nodes() {
        return run.nodes();
    }

    /** Returns the run's output directory. */
    public Path directory() {
        return run.directory();
    }

    /** Returns the nanoseconds since the run began. */
    public long now() {
        return System.nanoTime() - run.originNanos();
    }

    /** Waits as the rate limit requires, and returns false if the client must stop. */
    public boolean awaitTurn() throws InterruptedException {
        return !run.stop()
                .await(random.nextLong(2 * run.intervalNanos() + 1), TimeUnit.NANOSECONDS);
    }

    /** Returns whether the client must stop, without waiting. */
    public boolean mustStop() {
        return run.stop().getCount() == 0;
    }

    /** Records a call that ends now. Any thread may call this method. */
    public void record(Request request, Response response, long startNanos) {
        try {
            run.history().write(new Call(id, "any", request, response, startNanos, now(), false));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the history", e);
        }
    }
}
