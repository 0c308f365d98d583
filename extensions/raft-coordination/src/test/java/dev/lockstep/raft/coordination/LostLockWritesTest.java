package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A thread that has lost a lock cannot write until it has noticed. */
@Timeout(120)
class LostLockWritesTest {
    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination client =
            Coordination.builder()
                    .leaseTtl(Duration.ofMinutes(5))
                    .open(cluster.host(cluster.nodes().get(0)));
    private final FencedLock lock = client.lock("stock");
    private final DistributedMap map = client.map("m");

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private long lockAndLose() {
        lock.lock();
        map.put("k", "held");
        long token = lock.token();
        CompletableFuture<Void> lost = lock.lost();
        client.inspector().revokeLock(LockKind.LOCK, "stock", token).join();
        lost.join();
        return token;
    }

    @Test
    void writesAreRefusedUntilTheThreadUnlocks() {
        lockAndLose();

        assertThatThrownBy(() -> map.put("k", "lost")).isInstanceOf(LockLostException.class);
        assertThatThrownBy(() -> map.delete("k")).isInstanceOf(LockLostException.class);
        assertThatThrownBy(() -> client.atomicLong("n").addAndGet(1))
                .isInstanceOf(LockLostException.class);
        assertThatThrownBy(map.commitAsync(Transaction.of(Write.put("k", "lost")))::join)
                .hasCauseInstanceOf(LockLostException.class);
        assertThat(map.get("k").orElseThrow().text()).isEqualTo("held");

        assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
        assertThat(client.atomicLong("n").addAndGet(1)).isEqualTo(1);
    }

    @Test
    void otherThreadsAndFencedTransactionsAreNotRefused() {
        long token = lockAndLose();

        CompletableFuture.runAsync(() -> map.put("k", "other"), task -> new Thread(task).start())
                .join();
        Transaction fenced =
                Transaction.when(Compare.lockHeld("stock", token)).then(Write.put("k", "lost"));

        assertThat(map.commit(fenced).succeeded()).isFalse();
        assertThat(map.get("k").orElseThrow().text()).isEqualTo("other");
        assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
    }

    @Test
    void threadThatHasBeenToldOfItsLossMaySkipTheUnlock() {
        lockAndLose();
        assertThat(lock.isHeldByCurrentThread()).isFalse();

        map.put("k", "next request");

        assertThat(map.get("k").orElseThrow().text()).isEqualTo("next request");
    }

    @Test
    void findingTheLockFreeTellsOfTheLossButFindingItTakenDoesNot() {
        lockAndLose();
        try (Permit _ = lock.acquireAsync().join()) {
            assertThat(lock.isLocked()).isTrue();
            assertWritesAreRefused("stock");
        }
        assertThat(lock.isLocked()).isFalse();

        assertThat(client.atomicLong("n").addAndGet(1)).isEqualTo(1);
    }

    @Test
    void failedReentryDoesNotEndTheRefusals() {
        lockAndLose();
        assertThatThrownBy(lock::lock).isInstanceOf(LockLostException.class);

        assertWritesAreRefused("stock");
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // the order of the unlocks is the subject
    void expiredLockRefusesEveryWriteAmongLocksThatAreStillHeld() {
        FencedLock lasting = client.lock("lasting", Duration.ofHours(1));
        FencedLock brief = client.lock("brief", Duration.ofMillis(50));
        lasting.lock();
        map.put("k", "held");
        brief.lock();
        brief.lost().join();

        assertWritesAreRefused("brief");
        assertThat(lasting.isHeldByCurrentThread()).isTrue();
        assertWritesAreRefused("brief");

        assertThatThrownBy(brief::unlock).isInstanceOf(LockLostException.class);
        map.put("k", "under the lasting lock");
        lasting.unlock();
    }

    @Test
    void lossOfAnotherHolderRefusesNothingAndHidesNoLaterLoss() throws InterruptedException {
        lock.lock();
        Permit other = client.lock("other").tryAcquire(Duration.ofMinutes(1)).orElseThrow();
        client.inspector().revokeLock(LockKind.LOCK, "other", other.token()).join();
        other.lost().join();

        lockAndLose();

        assertWritesAreRefused("stock");
        assertThat(lock.isHeldByCurrentThread()).isFalse();
    }

    private void assertWritesAreRefused(String name) {
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> map.put("k", "lost"))
                    .isInstanceOf(LockLostException.class)
                    .hasMessageContaining("lost lock " + name);
        }
        assertThat(map.get("k").orElseThrow().text()).isEqualTo("held");
    }
}
