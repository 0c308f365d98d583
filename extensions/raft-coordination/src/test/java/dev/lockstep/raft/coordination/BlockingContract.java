package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.MemberAndClient.Side;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * What every blocking call promises on every kind of thread: it runs no other task of the
 * application, a lock admits one task at a time, and a failure is a documented one.
 */
final class BlockingContract {
    /** The ways in which an application runs its tasks. */
    enum Callers {
        PLAIN_THREADS,
        /** A pool that soon cannot replace a blocked thread, as the common pool at its limit. */
        FORK_JOIN_POOL,
        COMMON_POOL,
        PARALLEL_STREAM,
        VIRTUAL_THREADS
    }

    /** A call that blocks. Its number differs from task to task. */
    private interface Call {
        void run(int number) throws Exception;
    }

    private final MemberAndClient hosts;
    private final Side side;
    private final Coordination coordination;
    private final GroupClient register;
    private final Callers callers;
    private final String name;
    private final Queue<Throwable> violations = new ConcurrentLinkedQueue<>();

    @SuppressWarnings("ThreadLocalUsage") // each run has its own tasks
    private final ThreadLocal<Boolean> inTask = ThreadLocal.withInitial(() -> false);

    private BlockingContract(MemberAndClient hosts, Side side, Callers callers) {
        this.hosts = hosts;
        this.side = side;
        this.callers = callers;
        coordination = side.coordination();
        register = side.register();
        name = side.name() + "-" + callers;
    }

    /** Takes the number of tasks, and then the names of the {@link Callers}. */
    public static void main(String[] arguments) throws Exception {
        try (MemberAndClient hosts = new MemberAndClient()) {
            for (int i = 1; i < arguments.length; i++) {
                check(hosts, Callers.valueOf(arguments[i]), Integer.parseInt(arguments[0]));
            }
        }
    }

    static void check(MemberAndClient hosts, Callers callers, int tasks) throws Exception {
        for (Side side : hosts.sides) {
            BlockingContract contract = new BlockingContract(hosts, side, callers);
            contract.lockAdmitsOneTask(tasks);
            contract.callsRunNoOtherTask(tasks);
        }
    }

    private void lockAdmitsOneTask(int tasks) throws Exception {
        FencedLock lock = coordination.lock(name);
        DistributedLong counter = coordination.atomicLong(name);
        AtomicInteger inside = new AtomicInteger();
        register.propose(Payload.of(0L)).join();
        runTasks(
                tasks,
                number -> {
                    lock.lock();
                    try {
                        assertThat(inside.incrementAndGet()).as("tasks in the lock").isOne();
                        counter.set(counter.getAsync().join() + 1);
                        long value = register.read(Payload.EMPTY).get().asLong();
                        register.propose(Payload.of(value + 1)).get(1, TimeUnit.MINUTES);
                    } finally {
                        inside.decrementAndGet();
                        lock.unlock();
                    }
                });
        assertThat(counter.get()).as(name).isEqualTo(tasks);
        assertThat(register.read(Payload.EMPTY).join().asLong()).as(name).isEqualTo(tasks);
    }

    private void callsRunNoOtherTask(int tasks) throws Exception {
        DistributedMap map = coordination.map(name);
        RaftSession closed = register.openSession().join();
        closed.close();
        List<Call> calls =
                List.of(
                        n -> map.put("key" + n, "value"),
                        n -> map.list("key" + n),
                        n -> map.getAsync("key").thenCompose(value -> map.listAsync("none")).join(),
                        n -> map.register("owner" + n, "value", Duration.ofMinutes(1)).close(),
                        n -> coordination.lease(Duration.ofMinutes(1)).close(),
                        n -> coordination.semaphore(name, 4).acquire().close(),
                        n -> coordination.election(name + n).campaign("me").get().close(),
                        n ->
                                coordination
                                        .rateLimiter(name, 9, 999, Duration.ofMillis(9))
                                        .acquire(1),
                        n -> coordination.inspector().maps("", 1).join(),
                        this::downgrade,
                        this::awaitLatch,
                        this::awaitLoss,
                        this::awaitSubscription,
                        this::proposeInSessions,
                        n ->
                                closed.propose(Payload.of(0L))
                                        .exceptionallyCompose(e -> register.read(Payload.EMPTY))
                                        .join());
        runTasks(Math.max(tasks, 2 * calls.size()), n -> calls.get(n % calls.size()).run(n));
        runTasks(Math.min(tasks, 20), this::close);
    }

    private void downgrade(int number) {
        FencedReadWriteLock lock = coordination.readWriteLock(name + number);
        lock.writeLock().lock();
        try {
            lock.readLock().lock();
        } finally {
            lock.writeLock().unlock();
        }
        lock.readLock().unlock();
    }

    private void awaitLatch(int number) throws InterruptedException {
        DistributedCountDownLatch latch = coordination.countDownLatch(name + number);
        latch.trySetCount(1);
        var unused = latch.countDownAsync();
        latch.await();
    }

    private void awaitLoss(int number) {
        try (Permit permit = coordination.lock(name + number).acquireAsync().join()) {
            assertThatThrownBy(() -> permit.lost().get(5, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
        }
    }

    private void awaitSubscription(int number) {
        try (Subscription events = register.subscribeFromNow("none" + number, all -> {}).join()) {
            assertThatThrownBy(() -> events.ended().get(5, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
        }
    }

    private void proposeInSessions(long number) {
        try (RaftSession session = register.openSession().join();
                var renewing = register.renewingSession()) {
            assertThat(session.propose(Payload.of(number)).join().asLong()).isEqualTo(number);
            assertThat(renewing.propose(Payload.of(number)).join().asLong()).isEqualTo(number);
        }
    }

    private void close(int number) {
        if (number % 5 == 0) {
            hosts.startServer().close();
        } else if (number % 5 == 1) {
            try (RaftClient client = hosts.newClient()) {
                client.group("register").read(Payload.EMPTY).join();
            }
        } else {
            try (Coordination own = Coordination.connect(side.coordination().group())) {
                own.lock("closing-" + name + number).lock();
            }
        }
    }

    private void runTasks(int count, Call call) throws Exception {
        IntConsumer task = number -> runChecked(call, number);
        switch (callers) {
            case PLAIN_THREADS -> runOn(Executors.newFixedThreadPool(8), count, task);
            case FORK_JOIN_POOL -> runOn(smallPool(), count, task);
            case COMMON_POOL -> runOn(ForkJoinPool.commonPool(), count, task);
            case VIRTUAL_THREADS -> runOn(Executors.newVirtualThreadPerTaskExecutor(), count, task);
            case PARALLEL_STREAM ->
                    IntStream.range(0, count / 2 + 1)
                            .parallel()
                            .mapToObj(pair -> runPair(2 * pair, count, task))
                            .toList()
                            .forEach(CompletableFuture::join);
        }
        assertThat(violations).as(name).isEmpty();
    }

    /** Only an asynchronous task can be run by a wait, so each element of the stream queues one. */
    private static CompletableFuture<Void> runPair(int first, int count, IntConsumer task) {
        CompletableFuture<Void> second =
                first + 1 < count
                        ? CompletableFuture.runAsync(() -> task.accept(first + 1))
                        : CompletableFuture.completedFuture(null);
        if (first < count) {
            task.accept(first);
        }
        return second;
    }

    private static ForkJoinPool smallPool() {
        return new ForkJoinPool(
                4,
                ForkJoinPool.defaultForkJoinWorkerThreadFactory,
                null,
                false,
                4,
                6,
                4,
                null,
                1,
                TimeUnit.MINUTES);
    }

    private static void runOn(ExecutorService pool, int count, IntConsumer task) throws Exception {
        try {
            // A task of the pool starts the others, so that they are in its own queue.
            CompletableFuture.completedFuture(count)
                    .thenComposeAsync(n -> startAll(pool, n, task), pool)
                    .get(2, TimeUnit.MINUTES);
        } finally {
            pool.shutdownNow(); // has no effect on the common pool
        }
    }

    private static CompletableFuture<Void> startAll(Executor pool, int count, IntConsumer task) {
        return CompletableFuture.allOf(
                IntStream.range(0, count)
                        .mapToObj(n -> CompletableFuture.runAsync(() -> task.accept(n), pool))
                        .toArray(CompletableFuture<?>[]::new));
    }

    private void runChecked(Call call, int number) {
        if (inTask.get()) {
            violations.add(new AssertionError("a wait has run task " + number));
            return;
        }
        inTask.set(true);
        try {
            call.run(number);
        } catch (Exception | AssertionError e) {
            RaftException known = RaftException.in(e);
            if (!(known instanceof NotDone || known instanceof OutcomeUnknown)) {
                violations.add(e);
            }
        } finally {
            inTask.set(false);
        }
    }
}
