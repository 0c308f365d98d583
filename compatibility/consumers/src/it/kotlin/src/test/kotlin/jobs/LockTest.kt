package jobs

import dev.lockstep.raft.coordination.Coordination
import dev.lockstep.raft.coordination.FencedLock
import dev.lockstep.raft.testkit.cluster.RaftCluster
import dev.lockstep.raft.testkit.cluster.RaftClusterTest
import java.time.Duration
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart.UNDISPATCHED
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertFalse
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.api.assertThrows

@Timeout(60)
class LockTest {
    private fun withLock(cluster: RaftCluster, test: suspend CoroutineScope.(FencedLock) -> Unit) =
        Coordination.builder().leaseTtl(Duration.ofMinutes(5)).open(cluster.host("n1")).use {
            runBlocking { test(it.lock("export")) }
        }

    @RaftClusterTest(nodes = 1)
    fun `blocks that change threads exclude each other`(cluster: RaftCluster) = withLock(cluster) { lock ->
        var count = 0
        List(20) {
            launch { lock.withPermit { count = count.let { read -> withContext(Dispatchers.IO) { read + 1 } } } }
        }.joinAll()
        assertEquals(20, count)
    }

    @RaftClusterTest(nodes = 1)
    fun `a cancelled holder keeps the lock until it has ended`(cluster: RaftCluster) = withLock(cluster) { lock ->
        val (started, cleaning, cleaned) = List(3) { CompletableDeferred<Unit>() }
        val holder = launch {
            lock.withPermit {
                try {
                    started.complete(Unit)
                    awaitCancellation()
                } finally {
                    cleaning.complete(Unit)
                    withContext(NonCancellable) { cleaned.await() }
                }
            }
        }
        started.await()
        holder.cancel()
        cleaning.await()
        val wasFree = lock.tryLock()
        cleaned.complete(Unit)

        assertFalse(wasFree)
        assertTrue(lock.withPermit { it.isHeld })
    }

    @RaftClusterTest(nodes = 1)
    fun `a cancelled waiter never runs or holds the lock`(cluster: RaftCluster) = withLock(cluster) { lock ->
        var ran = false
        lock.withPermit { launch(start = UNDISPATCHED) { lock.withPermit { ran = true } }.cancelAndJoin() }
        assertTrue(lock.withPermit { it.isHeld })
        assertFalse(ran)
    }

    @RaftClusterTest(nodes = 1)
    fun `a block that throws releases the lock`(cluster: RaftCluster) = withLock(cluster) { lock ->
        assertThrows<ArithmeticException> { lock.withPermit { throw ArithmeticException() } }
        assertTrue(lock.withPermit { it.isHeld })
    }
}
