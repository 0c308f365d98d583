package dev.lockstep.raft.benchmarks.replication;

import com.google.gson.Gson;
import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.benchmarks.replication.adapter.Adapter;
import dev.lockstep.raft.benchmarks.replication.adapter.NodeConfig;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.LoadGenerator;
import dev.lockstep.raft.benchmarks.replication.load.Measurement;
import dev.lockstep.raft.benchmarks.replication.load.Payloads;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The main class of a node. The leader's process also generates the load. */
public final class Worker {
    /**
     * A request from the driver.
     *
     * @param load the load of {@link Action#RUN}, and otherwise null
     */
    record Request(Action action, @Nullable Load load, long millis) {}

    enum Action {
        RUN,
        IS_LEADER,
        DIGEST,
        REST,
        WAKE,
        /** Writes as soon as this node leads, until a write commits. Repeating it has no effect. */
        START_PROBE,
        /** Returns the wall-clock time of the probe's first commit, or 0. */
        PROBE_RESULT
    }

    private final AtomicLong firstCommitMillis = new AtomicLong();
    private final FutureTask<Long> probe = new FutureTask<>(this::writeUntilCommitted);
    private final Adapter adapter;
    private final int loadThreads;

    private Worker(Product product, NodeConfig config) throws Exception {
        adapter = product.start(config);
        loadThreads = product.loadThreads();
    }

    /** Arguments: the system, and the node's settings as JSON. */
    public static void main(String[] arguments) throws Exception {
        Product product = Product.valueOf(arguments[0]);
        NodeConfig config = new Gson().fromJson(arguments[1], NodeConfig.class);
        RequestLoop.serve(Request.class, () -> new Worker(product, config)::handle);
    }

    private Object handle(Request request) throws Exception {
        return switch (request.action()) {
            case RUN -> run(Objects.requireNonNull(request.load()), request.millis());
            case IS_LEADER -> adapter.isLeader();
            case DIGEST -> adapter.digest();
            case REST, WAKE -> {
                adapter.setResting(request.action() == Action.REST);
                yield true;
            }
            case START_PROBE -> {
                new Thread(probe, "failover-probe").start();
                yield true;
            }
            case PROBE_RESULT -> probe.isDone() ? probe.get() : Long.valueOf(0);
        };
    }

    private Measurement run(Load load, long millis) throws Exception {
        LoadGenerator.Operation operation =
                load.isRead() ? adapter::read : () -> adapter.write(Payloads.next(load.bytes()));
        return new LoadGenerator(load, operation).run(Duration.ofMillis(millis), loadThreads);
    }

    private long writeUntilCommitted() throws Exception {
        while (firstCommitMillis.get() == 0) {
            // Created in every pass, so that the first write does not wait for class loading.
            byte[] command = Payloads.next(Load.DEFAULT_BYTES);
            if (adapter.isLeader()) {
                // A new leader may reject writes at first; the next pass retries.
                var unused = adapter.write(command).thenRun(this::onCommit);
            }
            Thread.sleep(2);
        }
        return firstCommitMillis.get();
    }

    private void onCommit() {
        firstCommitMillis.compareAndSet(0, System.currentTimeMillis());
    }
}
