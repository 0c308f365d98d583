package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;

/** The testing guide's sample of a contended and a lost lock. */
class LostLockTest {
    @Tag("slow")
    @RaftClusterTest(nodes = 1)
    void waiterTakesOverALostLock(RaftCluster cluster) {
        var builder = Coordination.builder().leaseTtl(Duration.ofMinutes(5));
        try (Coordination holder = builder.open(cluster.host("n1"));
                Coordination rival = builder.connect(holder.group())) {
            FencedLock lock = holder.lock("restock");
            lock.lock();
            long token = lock.token();

            assertFalse(rival.lock("restock").tryLock()); // contended
            CompletableFuture<Permit> waiter = rival.lock("restock").acquireAsync();

            rival.inspector().revokeLock(LockKind.LOCK, "restock", token).join();
            try (Permit successor = waiter.join()) {
                assertTrue(successor.token() > token);
                assertThrows(LockLostException.class, lock::unlock); // lost
            }
        }
    }
}
