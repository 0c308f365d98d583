package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.MemoryStorage;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Three hosts on the test's thread and in virtual time, for tests that look into replicas. */
public final class SteppedHosts implements Workers, Clock {
    /** Every message that was sent, including the lost ones. */
    final List<Envelope> sent = new ArrayList<>();

    public Predicate<Envelope> isLost = envelope -> false;

    private Predicate<String> isPaused = name -> false;
    private final List<Runnable> pausedTasks = new ArrayList<>();
    private final List<RaftHost> hosts = new ArrayList<>();
    private final Map<GroupContext, GroupHandle> opened = new HashMap<>();
    private final Map<NodeId, Transport.Receiver> receivers = new LinkedHashMap<>();
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final PriorityQueue<Timer> timers =
            new PriorityQueue<>(
                    Comparator.comparingLong(Timer::nanos).thenComparingLong(Timer::number));
    private long nowNanos = 1_000_000_000;
    private long timersSet;
    private EventLoop running;

    private record Timer(long nanos, long number, Runnable task) {}

    public SteppedHosts(RaftOptions options, RaftListener listener) {
        this(builder -> builder.options(options).listener(listener));
    }

    SteppedHosts(UnaryOperator<RaftHost.Builder> settings) {
        for (String node : List.of("n1", "n2", "n3")) {
            RaftHost.Builder builder =
                    RaftHost.builder()
                            .cluster("test")
                            .node(node)
                            .peers("n1=h:1", "n2=h:2", "n3=h:3")
                            .storage(new MemoryStorage())
                            .transport(new Link())
                            .metrics(new RaftMetrics() {})
                            .coreThreads(1)
                            .applyThreads(1)
                            .workers(this)
                            .clock(this)
                            .seed(1);
            try {
                hosts.add(settings.apply(builder).start());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Opens a group on all hosts, and returns the replicas with the leader first. */
    public List<Replica> open(String name, Supplier<StateMachine> machines) {
        List<GroupHandle> handles =
                hosts.stream().map(host -> handleOf(host.open(name, machines.get()))).toList();
        handles.forEach(handle -> opened.put(handle.context(), handle));
        runUntil(() -> handles.stream().allMatch(SteppedHosts::knowsLeader));
        settle();
        return handles.stream()
                .map(handle -> handle.lifecycle().openReplica())
                .sorted(Comparator.comparing(replica -> !replica.leads()))
                .toList();
    }

    /** Returns the entry point for calls to a replica. */
    public GroupHandle handleOf(Replica replica) {
        return opened.get(replica.context());
    }

    private static boolean knowsLeader(GroupHandle handle) {
        Replica replica = handle.lifecycle().openReplica();
        return replica != null && replica.core().leader() != null;
    }

    private static GroupHandle handleOf(RaftGroup group) {
        try {
            Field field = group.getClass().getDeclaredField("handle");
            field.setAccessible(true);
            return (GroupHandle) field.get(group);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("an open group has no handle", e);
        }
    }

    /** Holds back the tasks of the loops whose names start with the prefix. */
    void pause(String prefix) {
        isPaused = name -> name.startsWith(prefix);
    }

    void resume() {
        isPaused = name -> false;
        tasks.addAll(pausedTasks);
        pausedTasks.clear();
    }

    /** Runs all tasks that need no time to pass. */
    public void settle() {
        runUntil(tasks::isEmpty);
    }

    /** Runs tasks and timers until the condition holds, for at most a virtual minute. */
    public void runUntil(BooleanSupplier condition) {
        long untilNanos = nowNanos + Duration.ofMinutes(1).toNanos();
        while (!condition.getAsBoolean()) {
            if (!tasks.isEmpty()) {
                tasks.removeFirst().run();
            } else if (timers.isEmpty() || timers.peek().nanos > untilNanos) {
                throw new AssertionError("the condition did not hold within a virtual minute");
            } else {
                nowNanos = Math.max(nowNanos, timers.peek().nanos);
                timers.remove().task.run();
            }
        }
    }

    <T> T get(CompletableFuture<T> future) {
        runUntil(future::isDone);
        return future.join();
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long wallMillis() {
        return 1_700_000_000_000L + nowNanos / 1_000_000;
    }

    @Override
    public boolean canStall() {
        return false;
    }

    @Override
    public boolean await(CompletableFuture<?> future, Duration timeout) {
        runUntil(future::isDone);
        return true;
    }

    @Override
    public EventLoop loop(String name) {
        return new EventLoop() {
            @Override
            public void execute(Runnable task) {
                tasks.addLast(() -> run(task));
            }

            @Override
            public Cancellation at(long deadlineNanos, Runnable task) {
                Timer timer = new Timer(deadlineNanos, timersSet++, () -> run(task));
                timers.add(timer);
                return () -> timers.remove(timer);
            }

            private void run(Runnable task) {
                if (isPaused.test(name)) {
                    pausedTasks.add(() -> run(task));
                } else {
                    running = this;
                    task.run();
                    running = null;
                }
            }

            @Override
            public boolean inLoop() {
                return running == this;
            }

            @Override
            public void close() {}
        };
    }

    private final class Link implements Transport {
        @Override
        public void start(HostIdentity identity, Peers peers, Receiver receiver) {
            receivers.forEach(
                    (node, other) -> {
                        receiver.connected(node);
                        other.connected(identity.node());
                    });
            receivers.put(identity.node(), receiver);
        }

        @Override
        public EventLoop loop() {
            return null;
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            sent.add(envelope);
            if (!isLost.test(envelope)) {
                tasks.addLast(() -> receivers.get(to).received(envelope));
            }
            return true;
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
