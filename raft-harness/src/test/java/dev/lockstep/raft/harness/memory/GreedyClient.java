package dev.lockstep.raft.harness.memory;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Writes and reads without waiting for results, and pauses only briefly when it is rejected. */
final class GreedyClient {
    private static final int SESSIONS = 500;
    private static final long PAUSE_NANOS = 2_000_000;
    private static final Payload QUERY = Payload.of(1);

    private final HeapPlan plan;
    private final List<? extends GroupClient> groups;
    private final Supplier<Payload> commands;
    private final Semaphore inFlight;
    private final SeededRandom random;
    private final Map<Integer, CompletableFuture<RaftSession>> sessions = new HashMap<>();
    private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();
    private volatile boolean rejected;
    private volatile boolean stopped;

    GreedyClient(
            HeapPlan plan,
            String name,
            List<? extends GroupClient> groups,
            Supplier<Payload> commands,
            int maxInFlight) {
        this.plan = plan;
        this.groups = groups;
        this.commands = commands;
        inFlight = new Semaphore(maxInFlight);
        random = new SeededRandom(plan.seed()).fork(name);
    }

    void start() {
        Thread thread = new Thread(this::run, "greedy-client");
        thread.setDaemon(true);
        thread.start();
    }

    void stop() {
        stopped = true;
    }

    private void run() {
        try {
            while (!stopped) {
                if (inFlight.tryAcquire(100, TimeUnit.MILLISECONDS)) {
                    CompletableFuture<?> unused = call().handle((result, error) -> count(error));
                }
                if (rejected) {
                    rejected = false;
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private CompletableFuture<?> call() {
        GroupClient group = random.pick(groups);
        if (random.chance(0.3)) {
            return group.read(QUERY);
        }
        if (!plan.sessions() || random.nextBoolean()) {
            return group.propose(commands.get());
        }
        int slot = random.nextInt(SESSIONS);
        CompletableFuture<RaftSession> session = sessions.get(slot);
        if (session == null || session.isCompletedExceptionally()) {
            sessions.put(slot, group.openSession());
            return sessions.get(slot);
        }
        return session.isDone()
                ? session.join().propose(commands.get())
                : group.propose(commands.get());
    }

    private int count(Throwable error) {
        Throwable cause = error instanceof CompletionException ? error.getCause() : error;
        if (cause instanceof Overloaded) {
            rejected = true;
        }
        inFlight.release();
        return outcomes.merge(
                cause == null ? "succeeded" : cause.getClass().getSimpleName(), 1, Integer::sum);
    }

    @Override
    public String toString() {
        return outcomes.toString();
    }
}
