package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Blocks each kind of callback on real threads. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallbackIsolationTest {
    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination client =
            Coordination.builder()
                    .staleAfter(Duration.ofMillis(500))
                    .callbackOverlap(CallbackOverlap.WHEN_SLOW)
                    .open(cluster.host(cluster.nodes().get(0)));
    private final Semaphore blocked = new Semaphore(0);
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @AfterEach
    void close() {
        released.complete(null);
        client.close();
        cluster.close();
    }

    private void block() {
        blocked.release();
        released.join();
    }

    @Test
    @Tag("slow")
    void everyCallbackStartsWhileAllOthersBlock() throws Exception {
        Lease lease = client.lease(Duration.ofMinutes(1));
        Permit permit = client.lock("l").acquireAsync().join();
        for (String name : List.of("a", "b")) {
            client.election(name).join("me", leadership -> block());
            client.election(name).observe(leader -> block());
            client.map("m").watch("", change -> block());
            client.addConnectionListener(state -> block());
            var unusedLease = lease.lost().thenRun(this::block);
            var unusedPermit = permit.lost().thenRun(this::block);
        }
        client.map("m").put("k", "v");
        blocked.acquire(8);
        assertThat(client.map("m").getAsync("k").join()).isPresent();
        client.close();
        blocked.acquire(4);
    }

    @Test
    void leaderThatWaitsForItsLossReturnsWhenAnotherThreadResigns() throws Exception {
        BlockingQueue<Permit> leaderships = new LinkedBlockingQueue<>();
        Semaphore returned = new Semaphore(0);
        var candidate =
                client.election("e")
                        .join(
                                "me",
                                leadership -> {
                                    leaderships.add(leadership);
                                    leadership.lost().join();
                                    returned.release();
                                });
        Permit first = leaderships.take();
        first.close();
        assertThat(leaderships.take().token()).isGreaterThan(first.token());
        assertThat(first.lost()).as("outside the callback").isNotDone();
        candidate.close();
        returned.acquire(2);
    }

    @Test
    void listenerMayWaitForAFutureButNotForItsOwnEnd() {
        DistributedMap map = client.map("m");
        CompletableFuture<Subscription> watch = new CompletableFuture<>();
        AtomicBoolean read = new AtomicBoolean();
        watch.complete(
                map.watch(
                        "",
                        change -> {
                            read.set(map.getAsync("k").join().isPresent());
                            watch.join().ended().join();
                        }));
        map.put("k", "v");
        assertThatThrownBy(watch.join().ended()::join).hasMessageContaining("deadlock");
        assertThat(read).isTrue();
    }

    @Test
    @Tag("slow")
    void blockedObserverThatMissesAChangeSuspendsTheConnection() throws Exception {
        client.election("e").observe(leader -> block());
        blocked.acquire();
        client.election("e").campaign("me").join();
        BlockingQueue<ConnectionState> states = new LinkedBlockingQueue<>();
        client.addConnectionListener(states::add);
        assertThat(states.take()).isEqualTo(ConnectionState.SUSPENDED);
        released.complete(null);
        assertThat(states.take()).isEqualTo(ConnectionState.CONNECTED);
    }

    @Test
    @Tag("slow")
    void blockedLossStageDoesNotKeepTheLossFromOtherHolders() throws Exception {
        Coordination byDefault = Coordination.connect(client.group());
        for (String name : List.of("a", "b")) {
            var unused = byDefault.lock(name).acquireAsync().join().lost().thenRun(this::block);
        }
        byDefault.close();
        assertThat(blocked.tryAcquire(2, 8, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    @Tag("slow")
    void lockOfAWatchStaysOnItsThreadAfterAnOlderOneReturns() throws Exception {
        FencedLock lock = client.lock("batch");
        DistributedMap map = client.map("m");
        BlockingQueue<Integer> holdCounts = new LinkedBlockingQueue<>();
        CompletableFuture<Thread> first = new CompletableFuture<>();
        Subscription slow =
                map.observe(
                        "other",
                        listing -> {
                            first.complete(Thread.currentThread());
                            block();
                        });
        blocked.acquire();
        map.watch(
                "batch",
                change -> {
                    if (change.puts().isEmpty()) {
                        lock.unlock();
                    } else {
                        lock.lock();
                    }
                    holdCounts.add(lock.getHoldCount());
                });
        map.put("batch", "open");
        assertThat(holdCounts.take()).isOne();
        released.complete(null);
        slow.close();
        slow.ended().join();
        map.delete("batch");
        assertThat(holdCounts.take()).isZero();
        await().until(() -> threadOfACallback(map).equals(first.join()));
    }

    private static Thread threadOfACallback(DistributedMap map) {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        Subscription observer = map.observe("", listing -> thread.complete(Thread.currentThread()));
        thread.join();
        observer.close();
        return thread.join();
    }

    @Test
    @Tag("slow")
    void watchThatCatchesUpLetsOtherCallbacksRunBetweenItsChanges() {
        DistributedMap map = client.map("m");
        long from = map.put("start", "");
        long first = map.put("k", "1");
        long second = map.put("k", "2");
        List<Long> seen = new CopyOnWriteArrayList<>();
        try (Coordination serial =
                Coordination.builder()
                        .callbackOverlap(CallbackOverlap.NEVER)
                        .connect(client.group())) {
            serial.map("m")
                    .watch(
                            "k",
                            from,
                            change -> {
                                if (seen.isEmpty()) {
                                    var call =
                                            serial.map("m")
                                                    .getAsync("k")
                                                    .thenRun(() -> seen.add(0L));
                                    // The call is answered meanwhile, and its stage is queued.
                                    await().pollDelay(Duration.ofMillis(100))
                                            .until(() -> serial.map("m").get("k").isPresent());
                                    assertThat(CompletableFuture.allOf(call)).isNotDone();
                                }
                                seen.add(change.revision());
                            });
            await().untilAsserted(() -> assertThat(seen).containsExactly(first, 0L, second));
        }
    }

    @Test
    @Tag("slow")
    void expiredLockOfACallbackDoesNotMakeOthersWaitForALeadersWork() {
        try (Coordination byDefault = Coordination.connect(client.group())) {
            CompletableFuture<Boolean> locked = new CompletableFuture<>();
            FencedLock lock = byDefault.lock("once", Duration.ofMillis(1));
            byDefault.map("m").observe("", listing -> locked.complete(lock.tryLock()));
            assertThat(locked.join()).isTrue();
            client.lock("once").acquireAsync().join();
            byDefault.election("e").join("me", leadership -> block());
            blocked.acquireUninterruptibly();
            CompletableFuture<Object> other = new CompletableFuture<>();
            byDefault.map("m").observe("", other::complete);
            assertThat(other).succeedsWithin(Duration.ofSeconds(8));
        }
    }
}
