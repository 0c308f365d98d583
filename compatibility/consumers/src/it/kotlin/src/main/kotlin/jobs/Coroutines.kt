package jobs

import dev.lockstep.raft.coordination.FencedLock
import dev.lockstep.raft.coordination.Permit
import dev.lockstep.raft.node.Codec
import dev.lockstep.raft.node.GroupClient
import dev.lockstep.raft.node.HistoryPinning
import dev.lockstep.raft.node.RenewingSession
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.future.await
import kotlinx.coroutines.future.future

suspend fun submit(session: RenewingSession<Change, Reply>, text: String): TaskId =
    session.execute(Submit(text)).await().id

fun <E : Any> GroupClient.batches(codec: Codec<E>, prefix: String, afterIndex: Long) = flow {
    val events = HistoryPinning.pin(this@batches).events(codec)
    var index = afterIndex
    while (true) {
        val page = events.next(prefix, index).await()
        page.batches().forEach { emit(it) }
        index = page.throughIndex()
    }
}

suspend fun <T> FencedLock.withPermit(block: suspend (Permit) -> T): T = coroutineScope {
    withLockAsync { permit -> future { block(permit) } }.await()
}
