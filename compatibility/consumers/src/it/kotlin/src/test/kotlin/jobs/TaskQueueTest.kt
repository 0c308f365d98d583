package jobs

import dev.lockstep.raft.model.EventPage
import dev.lockstep.raft.node.ForwardingGroupClient
import dev.lockstep.raft.node.GroupClient
import dev.lockstep.raft.testkit.cluster.RaftCluster
import dev.lockstep.raft.testkit.cluster.RaftClusterTest
import java.time.Duration
import java.util.concurrent.CompletableFuture
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.asCoroutineDispatcher
import kotlinx.coroutines.async
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.onEach
import kotlinx.coroutines.flow.take
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.future.await
import kotlinx.coroutines.future.future
import kotlinx.coroutines.launch
import kotlinx.coroutines.yield
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertTrue

fun RaftCluster.simulate(test: suspend CoroutineScope.() -> Unit) =
    join { CoroutineScope(it.asCoroutineDispatcher()).future(block = test) }

class TaskQueueTest {
    @RaftClusterTest(nodes = 3, simulated = true)
    fun `a task survives its leader`(cluster: RaftCluster) = cluster.simulate {
        val queue = cluster.open("tasks", ::TaskQueue)
        val id = queue.onLeader().typed(CODECS).execute(Submit("mail")).await().id
        cluster.kill(queue.leader())
        assertEquals(Task(id, "mail"), queue.onLeader().typed(CODECS).execute(Take).await().task)
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    fun `a slow collector loses no event`(cluster: RaftCluster) = cluster.simulate {
        val group = cluster.open("tasks", ::TaskQueue).onLeader()
        val resume = CompletableDeferred<Unit>()
        val collected = async { group.batches(EVENTS, "submitted", 0).onEach { resume.await() }.take(200).toList() }

        val ids = group.typed(CODECS).renewingSession().use { session -> List(200) { submit(session, "task $it") } }
        resume.complete(Unit)

        assertEquals(ids, collected.await().flatMap { it.values() }.map { it.id })
        assertEquals(200, group.typed(CODECS).query(Count).await().count)
    }

    @RaftClusterTest(nodes = 1, simulated = true)
    fun `cancelling a collector ends its request`(cluster: RaftCluster) = cluster.simulate {
        val group = WatchedGroup(cluster.open("tasks", ::TaskQueue).onLeader(), mutableListOf())
        val collector = launch { group.batches(EVENTS, "submitted", 0).collect() }
        while (group.requests.all { it.isDone }) {
            yield()
            cluster.pass(Duration.ofSeconds(1))
        }
        val waiting = group.requests.last()

        collector.cancelAndJoin()
        group.typed(CODECS).execute(Submit("mail")).await()

        assertTrue(waiting.isCancelled)
        assertEquals(waiting, group.requests.last())
    }

    private class WatchedGroup(val group: GroupClient, val requests: MutableList<CompletableFuture<EventPage>>) :
        ForwardingGroupClient(group) {
        override fun wrap(view: GroupClient) = WatchedGroup(view, requests)

        override fun nextEvents(topicPrefix: String, afterIndex: Long) =
            group.nextEvents(topicPrefix, afterIndex).also { requests += it }
    }
}
