package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A host process of {@link GroupsBenchmark}. It reads commands from standard input and responds to
 * each with one line.
 *
 * <pre>
 * open N         opens N more groups and waits until each has a leader
 * asleep         waits until all local replicas are quiescent
 * led-without X  waits until every group has a leader other than X
 * led            returns the number of groups that this host leads
 * heap           returns the heap bytes in use after a garbage collection
 * load K D S     for S seconds, keeps D proposals in flight in each of the first K groups,
 *                if this host leads it; returns the number that succeeded
 * </pre>
 */
public final class GroupsHost implements RaftListener {
    private static final int MAX_GROUPS = 100_000;
    private static final int PAYLOAD_BYTES = 100;
    private static final StateMachine NO_OP = new NoOpStateMachine();

    private final NodeId self;

    /** The node number of each group's known leader; 0 for none. */
    private final AtomicIntegerArray leaders = new AtomicIntegerArray(MAX_GROUPS);

    private final AtomicInteger quiescentCount = new AtomicInteger();
    private final List<RaftGroup> groups = new ArrayList<>();

    private GroupsHost(String node) {
        self = NodeId.of(node);
    }

    /** Arguments: node id, directory, and the addresses of all hosts. */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serveLines(() -> start(arguments));
    }

    private static RequestLoop.Handler<String> start(String[] arguments) throws IOException {
        GroupsHost benched = new GroupsHost(arguments[0]);
        String[] peers = List.of(arguments).subList(2, arguments.length).toArray(String[]::new);
        RaftHost host =
                RaftHost.builder()
                        .cluster("groups")
                        .node(arguments[0])
                        .peers(peers)
                        .storage(FileStorage.in(Path.of(arguments[1])))
                        .transport(NettyTransport.plaintext())
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .sleepAfter(Duration.ofSeconds(5))
                                        .build())
                        .listener(benched)
                        .start();
        return line -> benched.run(host, line.split(" ", -1));
    }

    private long run(RaftHost host, String[] command) throws InterruptedException {
        return switch (command[0]) {
            case "open" -> {
                int end = groups.size() + Integer.parseInt(command[1]);
                while (groups.size() < end) {
                    groups.add(host.open("g" + groups.size(), NO_OP));
                }
                yield millisUntil(leader -> leader != 0);
            }
            case "asleep" -> {
                long began = System.nanoTime();
                while (quiescentCount.get() < groups.size()) {
                    Thread.sleep(10);
                }
                yield TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
            }
            case "led-without" -> {
                int lost = numberOf(NodeId.of(command[1]));
                yield millisUntil(leader -> leader != 0 && leader != lost);
            }
            case "led" -> count(leader -> leader == numberOf(self));
            case "heap" -> heapBytes();
            case "load" ->
                    load(
                            Integer.parseInt(command[1]),
                            Integer.parseInt(command[2]),
                            Integer.parseInt(command[3]));
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    private long millisUntil(IntPredicate leader) throws InterruptedException {
        long began = System.nanoTime();
        while (count(leader) < groups.size()) {
            Thread.sleep(10);
        }
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
    }

    private int count(IntPredicate leader) {
        int count = 0;
        for (int i = 0; i < groups.size(); i++) {
            count += leader.test(leaders.get(i)) ? 1 : 0;
        }
        return count;
    }

    private static long heapBytes() throws InterruptedException {
        for (int i = 0; i < 3; i++) {
            System.gc();
            Thread.sleep(100);
        }
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private long load(int most, int depth, int seconds) throws InterruptedException {
        List<RaftGroup> led = new ArrayList<>();
        for (int i = 0; i < most; i++) {
            if (leaders.get(i) == numberOf(self)) {
                led.add(groups.get(i));
            }
        }
        Load load = new Load(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
        for (RaftGroup group : led) {
            for (int i = 0; i < depth; i++) {
                load.begin(group);
            }
        }
        load.awaitEnd();
        if (load.failed.sum() > 0) {
            System.err.printf(
                    "%s: %d proposals failed, the last with %s%n",
                    self, load.failed.sum(), load.failure);
        }
        return load.succeeded.sum();
    }

    /** Proposes in a closed loop, and backs off briefly after a failure. */
    private static final class Load {
        private static final Payload PAYLOAD = Payload.wrap(new byte[PAYLOAD_BYTES]);

        final LongAdder succeeded = new LongAdder();
        final LongAdder failed = new LongAdder();
        volatile @Nullable Throwable failure;
        private final AtomicInteger running = new AtomicInteger(1);
        private final CountDownLatch ended = new CountDownLatch(1);
        private final long endNanos;

        Load(long endNanos) {
            this.endNanos = endNanos;
        }

        void begin(RaftGroup group) {
            running.incrementAndGet();
            propose(group);
        }

        private void propose(RaftGroup group) {
            if (System.nanoTime() >= endNanos) {
                end();
                return;
            }
            var unused =
                    group.propose(PAYLOAD)
                            .whenComplete(
                                    (response, failure) -> {
                                        (failure == null ? succeeded : failed).increment();
                                        if (failure == null) {
                                            propose(group);
                                        } else {
                                            this.failure = failure;
                                            CompletableFuture.delayedExecutor(
                                                            50, TimeUnit.MILLISECONDS)
                                                    .execute(() -> propose(group));
                                        }
                                    });
        }

        private void end() {
            if (running.decrementAndGet() == 0) {
                ended.countDown();
            }
        }

        void awaitEnd() throws InterruptedException {
            end();
            ended.await();
        }
    }

    private static int numberOf(NodeId node) {
        return Integer.parseInt(node.value().substring(1));
    }

    @Override
    public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
        leaders.set(
                Integer.parseInt(group.name().substring(1)), leader == null ? 0 : numberOf(leader));
    }

    @Override
    public void sleeps(GroupId group, boolean now) {
        quiescentCount.addAndGet(now ? 1 : -1);
    }
}
