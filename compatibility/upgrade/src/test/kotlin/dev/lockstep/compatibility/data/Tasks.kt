package dev.lockstep.compatibility.data

import com.fasterxml.jackson.annotation.JsonProperty
import dev.lockstep.raft.jackson.JsonCodecs
import dev.lockstep.raft.jackson.JsonStateMachine
import dev.lockstep.raft.node.Codecs
import dev.lockstep.raft.spi.Command
import dev.lockstep.raft.spi.EventSink
import kotlin.time.Duration
import kotlin.time.Duration.Companion.seconds

/** A JSON state machine with every kind of Kotlin type and default value that is stored. */
class Tasks :
    JsonStateMachine<Tasks.State, Tasks.Change, String, Tasks.Reply>(CODECS, State::class.java, State()) {

    @JvmInline value class Id(val value: Long)

    @JvmInline value class Tags(val values: List<String>)

    @JvmInline value class Note(val text: String?)

    @JvmRecord data class Place(val x: Int, val name: String?)

    data class Box<T>(val content: T)

    data class Retry(val attempts: Int = 3, val pause: Duration = 30.seconds)

    enum class Level { LOW, HIGH }

    sealed class Stage {
        data object Waiting : Stage()

        data class Running(val worker: String, val since: ULong) : Stage()
    }

    data class Task(
        val id: Id,
        @field:JsonProperty("title") val text: String,
        val count: Int = 0,
        val urgent: Boolean = false,
        val owner: String? = null,
        val limit: Int? = 10,
        val queue: String = "main",
        val level: Level = Level.LOW,
        val retry: Retry = Retry(),
        val stage: Stage = Stage.Waiting,
        val after: List<Id> = emptyList(),
        val tags: List<Tags> = emptyList(),
        val notes: List<Note> = emptyList(),
        val gaps: List<String?> = emptyList(),
        val weights: Map<Id, UInt> = emptyMap(),
        val levels: Set<Level> = emptySet(),
        val pair: Pair<String, Int?>? = null,
        val triple: Triple<UByte, UShort, Unit>? = null,
        val box: Box<Place>? = null,
    )

    data class State(val tasks: MutableMap<String, Task> = mutableMapOf(), val last: Id? = null)

    sealed interface Change

    data class Put(val task: Task) : Change

    data object ForgetLast : Change

    data class Reply(val task: Task?, val others: Int, val last: Id?)

    override fun apply(change: Change, entry: Command, events: EventSink): Reply = when (change) {
        is Put -> {
            state().tasks[change.task.text] = change.task
            read(change.task.text).also { setState(state().copy(last = change.task.id)) }
        }
        ForgetLast -> {
            setState(state().copy(last = null))
            read("")
        }
    }

    override fun read(text: String): Reply =
        Reply(state().tasks[text], state().tasks.keys.count { it != text }, state().last)

    companion object {
        @JvmField
        val CODECS: Codecs<Change, String, Reply> =
            JsonCodecs.of(Change::class.java, String::class.java, Reply::class.java)
    }
}
