package dev.lockstep.raft.jackson

import dev.lockstep.raft.model.Payload
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test

/**
 * The expected texts and hashes are those of release 0.10.0 for the classes in [Records]. Its snapshots omit empty
 * collections, and its parts have only one key each.
 */
class KotlinReleasesTest {
    object Records {
        @JvmRecord
        data class Put(
            val user: UserId,
            val amount: Cents,
            val count: UInt = 0u,
            val queue: String,
            val tags: List<String> = emptyList(),
        )

        @JvmRecord
        data class State(
            val puts: Map<String, Put>,
            val note: String? = null,
            val limit: Int?,
            val none: List<Int>?,
            val empty: List<Int>?,
        )

        val put = Put(UserId("u"), Cents(5), UInt.MAX_VALUE, "main")
        val state = State(mapOf("b" to put, "a" to put.copy(count = 0u)), null, null, null, emptyList())
    }

    object Classes {
        data class Put(
            val user: UserId,
            val amount: Cents,
            val count: UInt = 0u,
            val queue: String,
            val tags: List<String> = emptyList(),
        )

        data class State(
            val puts: Map<String, Put>,
            val note: String? = null,
            val limit: Int?,
            val none: List<Int>?,
            val empty: List<Int>?,
        )

        val put = Put(UserId("u"), Cents(5), UInt.MAX_VALUE, "main")
        val state = State(mapOf("b" to put, "a" to put.copy(count = 0u)), null, null, null, emptyList())
    }

    private inline fun <reified C : Any, reified S : Any> assertAsReleased(command: C, state: S, released: String) {
        val holder = holder(state)
        val shape = JsonFormat(S::class.java, Purpose.STATE).shape()
        val ownKeys = Columns.of(Layout.allOf(shape).first()).map { it.key }
        val stored =
            listOf(
                codec<C>().encode(command).asString(),
                codec<C>().commandSchema()!!.description(),
                JsonCodecs.ofEvents(S::class.java).encode(state).asString(),
                holder.json().replace(Regex(""""(empty|tags)":\[],"""), ""),
                "${holder.stateHasher()!!.scheme()} ${holder.hash()} ${holder.parts().filterKeys { it in ownKeys }.hashCode()}",
            )
        assertThat(stored).isEqualTo(released.lines())
        assertThat(decode<C>(stored[0])).isEqualTo(command)
        assertThat(holder.load(stored[3])).isEqualTo(state)
        assertThat(holder.load(holder.json())).isEqualTo(state)
        assertThat(resultCodec<S>().decode(Payload.of(stored[2]))).isEqualTo(state)
    }

    @Test
    fun jvmRecordKeepsItsBytesSchemaAndHash() {
        assertAsReleased(Records.put, Records.state, RELEASED)
    }

    @Test
    fun droppingJvmRecordChangesOnlyTheNullsOfAnEvent() {
        val event = """{"State":{"limit":null,"none":null,"note":null,"""
        assertAsReleased(Classes.put, Classes.state, RELEASED.replace(event, """{"State":{"none":null,"""))
        val released = Payload.of(RELEASED.lines()[2])
        assertThat(JsonCodecs.ofEvents(Classes.State::class.java).decode(released)).isEqualTo(Classes.state)
    }

    object First {
        data class Done(val id: Long)
    }

    data class Done(val id: Long, val note: String? = null)

    @Test
    fun newNullablePropertyLeavesAnEventUnchanged() {
        assertThat(JsonCodecs.ofEvents(Done::class.java).encode(Done(1)))
            .isEqualTo(JsonCodecs.ofEvents(First.Done::class.java).encode(First.Done(1)))
    }

    data class Tagged(val id: Long, val labels: List<String>?)

    @Test
    fun restoreSkipsTheNullOfANewProperty() {
        assertThat(holder(First.Done(1)).load("""{"note":null}""")).isEqualTo(First.Done(0))
        assertThat(holder(Done(1)).load("""{"extra":null,"note":null}""")).isEqualTo(Done(0))
    }

    @Test
    fun restoreRefusesTheNullOfARenamedProperty() {
        assertThatThrownBy { holder(Tagged(1, null)).load("""{"id":1,"tags":null}""") }
            .hasMessageContaining("renamed")
        assertThatThrownBy { holder(Done(1)).load("""{"id":1,"remark":null}""") }.hasMessageContaining("renamed")
    }

    data class Put(val user: UserId, val queue: String?, val tags: List<String?>)

    @Test
    fun nullThatTheReleaseRefusesIsHeldBack() {
        val check = codec<Put>().commandSchema()!!.checkFor(RELEASED.lines()[1])!!
        fun problem(queue: String?, tag: String?) =
            check.unsupportedPart(codec<Put>().encode(Put(UserId("u"), queue, listOf(tag))))
        assertThat(problem("main", "a")).isNull()
        assertThat(problem(null, "a")).contains("queue")
        assertThat(problem("main", null)).contains("tags")
    }

    private companion object {
        val RELEASED =
            """
            {"Put":{"amount":5,"count":-1,"queue":"main","user":"u"}}
            ["json/1",["sealed","Put",1,0],["record","amount",2,0,"count",3,0,"queue",4,1,"tags",5,0,"user",4,2],["Long"],["Integer"],["String"],["array","v",4,0]]
            {"State":{"limit":null,"none":null,"note":null,"puts":[["a",{"amount":5,"queue":"main","user":"u"}],["b",{"amount":5,"count":-1,"queue":"main","user":"u"}]]}}
            {"limit":null,"none":null,"note":null,"puts":{"linked":[["b",{"amount":5,"count":-1,"queue":"main","user":"u"}],["a",{"amount":5,"queue":"main","user":"u"}]]}}
            7102256976196092940 702823150973426190 -1043216945
            """
                .trimIndent()
    }
}
