package dev.lockstep.raft.jackson

import dev.lockstep.raft.model.Payload
import dev.lockstep.raft.node.Codec
import dev.lockstep.raft.runtime.hash.InParts
import dev.lockstep.raft.spi.Command
import dev.lockstep.raft.spi.DescribedFormat
import dev.lockstep.raft.spi.EventSink
import java.io.ByteArrayOutputStream
import java.io.DataInputStream
import java.io.DataOutputStream
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatIllegalArgumentException

@JvmInline
value class Cents(val value: Long) {
    init {
        require(value > 0) { "not positive" }
    }
}

@JvmInline
value class UserId(val text: String) {
    init {
        require(text.isNotBlank()) { "blank" }
    }
}

internal inline fun <reified T : Any> codec(): Codec<T> = JsonCodecs.of(T::class.java)

internal inline fun <reified T : Any> resultCodec(): Codec<T> =
    JsonCodecs.of(String::class.java, String::class.java, T::class.java).results()

internal inline fun <reified T : Any> decode(json: String): T = codec<T>().decode(Payload.of(json))

internal inline fun <reified T : Any> holder(state: T) = Holder(T::class.java, state)

/** A state machine without logic, which holds exactly the given objects. */
internal class Holder<S : Any>(type: Class<S>, value: S) :
    JsonStateMachine<S, String, String, String>(
        JsonCodecs.of(String::class.java, String::class.java, String::class.java),
        type,
        value,
    ) {
    init {
        setState(value)
    }

    override fun apply(command: String, entry: Command, events: EventSink) = command

    override fun read(query: String) = query

    fun hash() = stateHasher()!!.capture().asLong

    fun parts(): Map<Long, Long> = (stateHasher()!!.capture() as InParts).parts()

    fun json() = ByteArrayOutputStream().also { snapshot().writeTo(DataOutputStream(it)) }.toString(Charsets.UTF_8)

    fun load(json: String): S {
        restore(DataInputStream(json.byteInputStream()))
        return state()
    }
}

/** Passes a value through every kind of document, and returns its JSON as a command. */
internal inline fun <reified T : Any> roundTrip(value: T): String {
    for (codec in listOf(codec<T>(), resultCodec<T>(), JsonCodecs.ofEvents(T::class.java))) {
        assertThat(codec.decode(codec.encode(value))).isEqualTo(value)
    }
    val state = holder(value)
    val hash = state.hash()
    val parts = state.parts()
    assertThat(state.load(state.json())).isEqualTo(value)
    assertThat(state.hash()).isEqualTo(hash)
    assertThat(state.parts()).isEqualTo(parts)
    val command = codec<T>().encode(value)
    val schema = codec<T>().commandSchema()!!
    assertThat(schema.checkFor(schema.description())!!.unsupportedPart(command)).isNull()
    assertThat(changes<T, T>()).isEmpty()
    return command.asString()
}

/** Returns what an upgrade check says about a change of the command type. */
internal inline fun <reified Old : Any, reified New : Any> changes(): List<String> =
    (codec<New>() as DescribedFormat)
        .formatChangesSince((codec<Old>() as DescribedFormat).formatDescription())
        .map { it.message() }

internal fun assertRefused(vararg parts: String, action: () -> Unit) {
    assertThatIllegalArgumentException().isThrownBy(action).withMessageContainingAll(*parts)
}
