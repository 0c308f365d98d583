package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A call gets all of several locks or none, and losing one loses the call. */
@Timeout(120)
class HeldLocksTest {
    private static final List<String> BOTH = List.of("b", "a");

    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination client =
            Coordination.builder()
                    .leaseTtl(Duration.ofMinutes(5))
                    .open(cluster.host(cluster.nodes().get(0)));

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @Test
    void eachLockHasItsOwnTokenAndIsAnOrdinaryReentrantLock() throws InterruptedException {
        HeldLocks outer = client.lockAll(List.of("b"));
        try (HeldLocks held = client.lockAll(List.of("b", "a", "b"))) {
            assertThat(held.names()).containsExactly("a", "b");
            assertThat(held.token("a"))
                    .isEqualTo(client.lock("a").token())
                    .isGreaterThan(held.token("b"));
            assertThatThrownBy(() -> held.token("c")).isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(client.lock("a").isLocked()).isFalse();
        assertThat(client.lock("b").getHoldCount()).isOne();
        outer.close();
    }

    @Test
    void callsWithOppositeOrdersExcludeEachOtherAndDoNotDeadlock() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        List<FutureTask<Void>> workers = new ArrayList<>();
        for (List<String> names : List.of(BOTH, BOTH.reversed(), List.of("c", "b", "a"))) {
            workers.add(
                    start(
                            () -> {
                                for (int i = 0; i < 30; i++) {
                                    try (HeldLocks held = client.lockAll(names)) {
                                        assertThat(inside.incrementAndGet()).isOne();
                                        held.checkHeld();
                                        inside.decrementAndGet();
                                    }
                                }
                                return null;
                            }));
        }
        for (FutureTask<Void> worker : workers) {
            worker.get();
        }
    }

    @Test
    void callThatGivesUpKeepsNoLock() throws Exception {
        try (Permit _ = client.lock("b").acquireAsync().join()) {
            assertThat(client.tryLockAll(BOTH, Duration.ZERO)).isEmpty();
            assertThat(client.tryLockAll(BOTH, Duration.ofMillis(20))).isEmpty();
            assertThat(client.lock("a").getHoldCount()).isZero();
            assertThat(client.lock("a").isLocked()).isFalse();

            FutureTask<HeldLocks> waiter = start(() -> client.lockAll(BOTH));
            awaitHolderOf("a");
            waiter.cancel(true);
            client.lock("a").acquireAsync().join().close();
        }
    }

    @Test
    void invalidNamesLockNothing() {
        for (List<String> names : List.of(List.<String>of(), List.of("a", "b".repeat(201)))) {
            assertThatThrownBy(() -> client.lockAll(names))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(client.lock("a").isLocked()).isFalse();
    }

    @Test
    void losingOneLockLosesTheCallAndClosingFreesTheOthers() throws InterruptedException {
        HeldLocks held = client.lockAll(BOTH);
        CompletableFuture<Void> lost = client.lock("b").lost();
        client.inspector().revokeLock(LockKind.LOCK, "b", held.token("b")).join();
        lost.join();

        assertThatThrownBy(() -> held.token("a")).hasMessageContaining("lock b");
        assertThatThrownBy(held::checkHeld).isInstanceOf(LockLostException.class);
        assertThatThrownBy(() -> client.map("m").put("k", "v"))
                .isInstanceOf(LockLostException.class);
        assertThatThrownBy(held::close).isInstanceOf(LockLostException.class);

        assertThat(client.lock("a").isLocked()).isFalse();
        held.close();
        client.lockAll(BOTH).close();
    }

    @Test
    void lockThatIsLostDuringTheWaitForTheNextIsTakenAgain() throws Exception {
        Permit blocker = client.lock("b").acquireAsync().join();
        FutureTask<Long> waiter =
                start(
                        () -> {
                            try (HeldLocks held = client.lockAll(BOTH)) {
                                return held.token("a");
                            }
                        });
        long first = awaitHolderOf("a");
        client.inspector().revokeLock(LockKind.LOCK, "a", first).join();
        client.lock("a").acquireAsync().join().close();
        blocker.close();

        assertThat(waiter.get()).isGreaterThan(first);
    }

    @Test
    void otherThreadCannotClose() throws InterruptedException {
        try (HeldLocks held = client.lockAll(BOTH)) {
            FutureTask<Object> closing = start(Executors.callable(held::close));
            assertThatThrownBy(closing::get).hasCauseInstanceOf(IllegalMonitorStateException.class);
            held.checkHeld();
        }
    }

    /** Returns the holder's token. Each attempt is a round trip. */
    private long awaitHolderOf(String name) {
        while (true) {
            var lock = client.inspector().lock(LockKind.LOCK, name).join();
            if (lock.isPresent() && !lock.get().holders().isEmpty()) {
                return lock.get().holders().getFirst().token();
            }
        }
    }

    private static <T> FutureTask<T> start(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofVirtual().start(task);
        return task;
    }
}
