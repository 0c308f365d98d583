package dev.lockstep.raft.coordination;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.map.Registration;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Blocking calls run on the only thread of the executor that was given to {@code callbacks}. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallbackExecutorTest {
    /** Longer than the test, so that no call ends through a timeout. */
    private static final Duration LONG = Duration.ofMinutes(5);

    @TempDir Path directory;
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private RaftHost host;
    private int names;

    @AfterEach
    void close() throws Exception {
        executor.shutdownNow();
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
    }

    /** Finds the methods by reflection, so that a new one is covered too. */
    @ParameterizedTest
    @ValueSource(strings = {"member", "local", "remote"})
    @Tag("slow")
    void everyBlockingMethodFinishes(String kind) throws Exception {
        Coordination client = open(kind);
        DistributedMap map = client.map("m");
        callAll(FencedLock.class, () -> held(client.lock(name())));
        callAll(FencedLock.class, () -> held(client.readWriteLock(name()).readLock()));
        callAll(FencedLock.class, () -> held(client.readWriteLock(name()).writeLock()));
        callAll(FencedSemaphore.class, () -> client.semaphore(name(), 1));
        callAll(Permit.class, () -> client.semaphore(name(), 1).acquire());
        callAll(Lease.class, () -> client.lease(LONG));
        callAll(LeaderElection.class, () -> client.election(name()));
        callAll(LeaderElection.Candidate.class, () -> client.election(name()).join("c", p -> {}));
        callAll(DistributedLong.class, () -> client.atomicLong(name()));
        callAll(DistributedCountDownLatch.class, () -> client.countDownLatch(name()));
        callAll(RateLimiter.class, () -> client.rateLimiter(name(), 1, 1, Duration.ofDays(1)));
        callAll(Registration.class, () -> map.register(name(), "v", LONG));
        callAll(
                DistributedMap.class,
                () -> client.map(name()),
                onExecutor(() -> client.lease(LONG)));

        onExecutor(() -> waitForOthers(client));
        onExecutor(Executors.callable(client::close));
    }

    @Test
    void waitEndsWhenTheReplicaStops() throws Exception {
        Coordination member = open("member");
        Permit unused = member.lock("a").acquireAsync().get();
        Future<?> waiter = executor.submit(member.lock("a")::lock);
        host.group(Coordination.DEFAULT_GROUP).close();
        assertThatThrownBy(() -> waiter.get(20, SECONDS)).hasCauseInstanceOf(RaftException.class);
    }

    /** These calls end through events rather than through their responses. */
    private static Object waitForOthers(Coordination client) throws Exception {
        Permit first = client.semaphore("queue", 1).acquire();
        CompletableFuture<Permit> second = client.semaphore("queue", 1).acquireAsync(1);
        first.close();
        second.get().close();

        DistributedCountDownLatch latch = client.countDownLatch("latch");
        latch.trySetCount(1);
        CompletableFuture<Void> open = latch.awaitAsync();
        latch.countDown();
        open.get();

        RateLimiter limiter = client.rateLimiter("limiter", 1, 1, Duration.ofMillis(50));
        limiter.acquire(1);
        limiter.acquire(1);

        FencedReadWriteLock both = client.readWriteLock("downgraded");
        held(both.writeLock());
        held(both.readLock());
        both.writeLock().unlock();
        both.readLock().unlock();
        return both;
    }

    private <T> void callAll(Class<T> type, Callable<T> fresh, Lease... lease) throws Exception {
        Map<Class<?>, Object> arguments = new HashMap<>();
        arguments.put(String.class, "k");
        arguments.put(int.class, 1);
        arguments.put(long.class, 5L);
        arguments.put(TimeUnit.class, TimeUnit.MINUTES);
        arguments.put(Duration.class, LONG);
        arguments.put(Payload.class, Payload.of("v"));
        arguments.put(Transaction.class, Transaction.of(Write.delete("k")));
        arguments.put(Consumer.class, (Consumer<Object>) ignored -> {});
        arguments.put(ReadLevel.class, ReadLevel.LOCAL);
        arguments.put(
                Function.class,
                (Function<Object, CompletableFuture<?>>) CompletableFuture::completedFuture);
        Stream.of(lease).forEach(each -> arguments.put(Lease.class, each));
        List<Method> methods =
                Stream.of(type.getMethods())
                        .filter(method -> method.getDeclaringClass() != Object.class)
                        .filter(method -> !Modifier.isStatic(method.getModifiers()))
                        .filter(method -> !method.getName().equals("newCondition"))
                        .sorted(Comparator.comparing(Method::toString))
                        .toList();
        assertThat(methods).isNotEmpty();
        for (Method method : methods) {
            Object[] values = Stream.of(method.getParameterTypes()).map(arguments::get).toArray();
            Future<?> call =
                    executor.submit(
                            () -> {
                                T target = fresh.call();
                                if (target instanceof FencedLock lock && acquires(method)) {
                                    lock.unlock();
                                }
                                return method.invoke(target, values);
                            });
            assertThat(call).as("%s", method).succeedsWithin(Duration.ofSeconds(20));
        }
    }

    private static boolean acquires(Method method) {
        return method.getName().matches("lock.*|try.*|acquire.*");
    }

    private static FencedLock held(FencedLock lock) {
        lock.lock();
        return lock;
    }

    private <T> T onExecutor(Callable<T> call) throws Exception {
        return executor.submit(call).get(20, SECONDS);
    }

    private String name() {
        return "n" + ++names;
    }

    private Coordination open(String kind) throws IOException {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=h:1")
                        .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                        .transport(new RestoredGroupTest.NoNetwork());
        host = keep(builder.callbacks(executor).start());
        Coordination member = keep(Coordination.open(host));
        if (!kind.equals("remote")) {
            return kind.equals("member") ? member : keep(Coordination.connect(member.group()));
        }
        ClientServer server = keep(ClientServer.builder().listen("127.0.0.1:0").start(host));
        RaftClient client =
                keep(
                        RaftClient.builder()
                                .cluster("test")
                                .seeds(server.address())
                                .callbacks(executor)
                                .build());
        return keep(Coordination.connect(client.group(Coordination.DEFAULT_GROUP)));
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.add(resource);
        return resource;
    }
}
