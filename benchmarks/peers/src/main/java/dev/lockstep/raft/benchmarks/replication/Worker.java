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
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.AttributeNotFoundException;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/** The main class of a node. It also generates the load that arrives at this node. */
public final class Worker {
    /**
     * A request from the driver.
     *
     * @param load the load of {@link Action#RUN}, and otherwise null
     * @param operations the number of operations that ends a closed loop before its time
     */
    record Request(Action action, @Nullable Load load, long millis, long operations) {}

    /** The groups that a node leads: in total, and of those that are assigned to it. */
    record Leaderships(int total, int assigned) {}

    enum Action {
        RUN,
        IS_LEADER,
        /** Starts to transfer the groups that this node leads but that are assigned to another. */
        SPREAD_LEADERS,
        ALLOCATED_BYTES,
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
    private final Product product;
    private final NodeConfig config;

    private Worker(Product product, NodeConfig config) throws Exception {
        adapter = product.start(config);
        this.product = product;
        this.config = config;
    }

    /** Arguments: the system, and the node's settings as JSON. */
    public static void main(String[] arguments) throws Exception {
        Product product = Product.named(arguments[0]).orElseThrow();
        NodeConfig config = new Gson().fromJson(arguments[1], NodeConfig.class);
        RequestLoop.serve(Request.class, () -> new Worker(product, config)::handle);
    }

    private Object handle(Request request) throws Exception {
        return switch (request.action()) {
            case RUN -> run(Objects.requireNonNull(request.load()), request);
            case IS_LEADER -> adapter.isLeader();
            case SPREAD_LEADERS -> spreadLeaders();
            case ALLOCATED_BYTES -> allocatedBytes();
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

    private Measurement run(Load load, Request limits) throws Exception {
        int bytes = load.bytes();
        Payloads payloads = config.store() == null ? Payloads.RANDOM : Payloads.json();
        LoadGenerator.Operation write = () -> adapter.write(payloads.next(bytes));
        LoadGenerator.Operation forward = () -> adapter.forward(payloads.next(bytes));
        LoadGenerator.Operation read =
                config.store() == null
                        ? adapter::read
                        : () -> adapter.readRow(Payloads.randomEarlierSequence());
        return switch (load.route()) {
            case LEADER -> run(load, load.isRead() ? read : write, limits);
            case SKEWED -> run(load, () -> adapter.write(payloads.nextSkewed(bytes)), limits);
            case SESSION -> run(load, () -> adapter.writeInSession(payloads.next(bytes)), limits);
            case FOLLOWER -> run(load, forward, limits);
            case SPREAD -> {
                int share = (load.inFlight() + config.index()) / config.nodes();
                yield run(load.withInFlight(share), adapter.isLeader() ? write : forward, limits);
            }
            case GROUP_LEADERS -> runInLedGroups(load, limits);
        };
    }

    /** Keeps the same number of writes in flight in each group, however fast the group is. */
    private Measurement runInLedGroups(Load load, Request limits) throws Exception {
        Queue<Integer> free = new ArrayBlockingQueue<>(load.inFlight());
        for (int slot = 0; slot < load.inFlight(); slot++) {
            if (adapter.leads(slot % config.groups())) {
                free.add(slot % config.groups());
            }
        }
        LoadGenerator.Operation write =
                () -> {
                    Integer group = free.remove();
                    return adapter.write(group, Payloads.RANDOM.next(load.bytes()))
                            .whenComplete((result, error) -> free.add(group));
                };
        return run(load.withInFlight(free.size()), write, limits);
    }

    private Measurement run(Load load, LoadGenerator.Operation operation, Request limits)
            throws Exception {
        return load.inFlight() == 0
                ? Measurement.NONE
                : new LoadGenerator(load, operation)
                        .run(
                                Duration.ofMillis(limits.millis()),
                                limits.operations(),
                                product.loadThreads());
    }

    private Leaderships spreadLeaders() throws Exception {
        int total = 0;
        int assigned = 0;
        for (int group = 0; group < config.groups(); group++) {
            if (adapter.leads(group)) {
                total++;
                int node = group % config.nodes();
                if (node == config.index()) {
                    assigned++;
                } else {
                    adapter.transferLeadership(group, node);
                }
            }
        }
        return new Leaderships(total, assigned);
    }

    /** Includes threads that have exited. Returns 0 for etcd, and on a JDK without this counter. */
    private long allocatedBytes() throws JMException {
        if (product.equals(Product.ETCD)) {
            return 0;
        }
        try {
            var threads = new ObjectName(ManagementFactory.THREAD_MXBEAN_NAME);
            return (Long)
                    ManagementFactory.getPlatformMBeanServer()
                            .getAttribute(threads, "TotalThreadAllocatedBytes");
        } catch (AttributeNotFoundException e) {
            return 0;
        }
    }

    private long writeUntilCommitted() throws Exception {
        while (firstCommitMillis.get() == 0) {
            // Created in every pass, so that the first write does not wait for class loading.
            byte[] command = Payloads.RANDOM.next(Load.DEFAULT_BYTES);
            if (adapter.isLeader()) {
                // A new leader may refuse writes at first; the next pass retries.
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
