package jobs

import dev.lockstep.raft.jackson.JsonCodecs
import dev.lockstep.raft.jackson.JsonStateMachine
import dev.lockstep.raft.node.TypedCommand
import dev.lockstep.raft.node.TypedQuery
import dev.lockstep.raft.spi.Command
import dev.lockstep.raft.spi.EventSink

@JvmInline value class TaskId(val value: Long)
data class Task(val id: TaskId, val text: String)
data class State(val tasks: List<Task> = emptyList())

sealed interface Change
data class Submit(val text: String) : Change, TypedCommand<Submitted>
data object Take : Change, TypedCommand<Taken>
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
            val task = Task(TaskId(entry.position().index()), change.text)
            setState(State(state().tasks + task))
            Submitted(task.id).also { events.publish("submitted", EVENTS.encode(it)) }
        }
        Take -> Taken(state().tasks.firstOrNull()).also { setState(State(state().tasks.drop(1))) }
    }

    override fun read(query: Count): Reply = Waiting(state().tasks.size)
}
