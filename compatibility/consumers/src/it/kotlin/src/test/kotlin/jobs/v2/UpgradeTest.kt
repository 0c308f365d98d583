package jobs.v2

import dev.lockstep.raft.spi.StateMachine
import dev.lockstep.raft.testkit.cluster.RaftCluster
import dev.lockstep.raft.testkit.cluster.RaftClusterTest
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck
import java.nio.file.Path
import kotlinx.coroutines.future.await
import kotlinx.coroutines.runBlocking
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.api.io.TempDir

@Timeout(120)
class UpgradeTest {
    private val check = UpgradeCheck.of(::TaskQueue, CODECS)

    @Test
    fun `reads the recording of the first release`(@TempDir recordings: Path) {
        UpgradeCheck.of({ jobs.TaskQueue() }, jobs.CODECS)
            .commands(jobs.Submit("mail"), jobs.Submit("print"), jobs.Take)
            .queries(jobs.Count)
            .record(recordings, "1")
        check.verify(recordings)
    }

    @Test
    fun `rolls forward and back`() {
        check.commands(Submit("mail"), Submit("print"), Submit("fax", 5), Take, Assign(TaskId(1), "ada"))
            .queries(Count)
            .rollFrom({ jobs.TaskQueue() }, jobs.CODECS)
    }

    @RaftClusterTest(nodes = 1)
    fun `opens the snapshot and the log of the first release`(cluster: RaftCluster) = runBlocking {
        var release: () -> StateMachine = { jobs.TaskQueue() }
        val group = cluster.open("tasks") { release() }
        val old = group.onLeader().typed(jobs.CODECS)
        val inSnapshot = TaskId(old.execute(jobs.Submit("mail")).await().id.value)
        group.onLeader().snapshot().await()
        val inLog = TaskId(old.execute(jobs.Submit("print")).await().id.value)

        cluster.stop("n1")
        release = ::TaskQueue
        cluster.start("n1")

        val queue = group.onLeader().typed(CODECS)
        assertEquals(2, queue.execute(Assign(inLog, "ada")).await().count)
        assertEquals(Task(inSnapshot, "mail", null, 0), queue.execute(Take).await().task)
        assertEquals(Task(inLog, "print", "ada", 0), queue.execute(Take).await().task)
    }
}
