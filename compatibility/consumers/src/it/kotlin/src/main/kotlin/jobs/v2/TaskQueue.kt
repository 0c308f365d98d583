// The second release. It has a package of its own only so that one test can run both releases.
package jobs.v2

import dev.lockstep.raft.jackson.JsonCodecs
import dev.lockstep.raft.jackson.JsonStateMachine
import dev.lockstep.raft.node.TypedCommand
import dev.lockstep.raft.node.TypedQuery
import dev.lockstep.raft.spi.Command
import dev.lockstep.raft.spi.EventSink

@JvmInline value class TaskId(val value: Long)
data class Task(val id: TaskId, val text: String, val owner: String? = null, val priority: Int = 0)
data class State(val tasks: List<Task> = emptyList())

sealed interface Change
data class Submit(val text: String, val priority: Int = 0) : Change, TypedCommand<Submitted>
data object Take : Change, TypedCommand<Taken>
data class Assign(val id: TaskId, val owner: String) : Change, TypedCommand<Waiting>
data object Count : TypedQuery<Waiting>

sealed interface Reply
data class Submitted(val id: TaskId) : Reply
data class Taken(val task: Task?) : Reply
data class Waiting(val count: Int) : Reply

val CODECS = JsonCodecs.of(Change::class.java, Count::class.java, Reply::class.java)
val EVENTS = JsonCodecs.ofEvents(Submitted::class.java)

class TaskQueue : JsonStateMachine<State, Change, Count, Reply>(CODECS, State::class.java, State()) {
    override fun apply(change: Change, entry: Command, events: EventSink): Reply = when (change) {
        is Submit -> {
            val task = Task(TaskId(entry.position().index()), change.text, priority = change.priority)
            setState(State(state().tasks + task))
            Submitted(task.id).also { events.publish("submitted", EVENTS.encode(it)) }
        }
        Take -> Taken(state().tasks.firstOrNull()).also { setState(State(state().tasks.drop(1))) }
        is Assign -> {
            setState(State(state().tasks.map { if (it.id == change.id) it.copy(owner = change.owner) else it }))
            read(Count)
        }
    }

    override fun read(query: Count): Reply = Waiting(state().tasks.size)
}
