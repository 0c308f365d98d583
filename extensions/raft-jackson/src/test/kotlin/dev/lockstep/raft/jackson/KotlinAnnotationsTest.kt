package dev.lockstep.raft.jackson

import ch.qos.logback.classic.Level
import com.fasterxml.jackson.annotation.JsonAlias
import com.fasterxml.jackson.annotation.JsonIgnore
import com.fasterxml.jackson.annotation.JsonProperty
import com.fasterxml.jackson.annotation.JsonTypeName
import dev.lockstep.raft.runtime.LoggedLines
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

class KotlinAnnotationsTest {
    private fun warnings(action: () -> Unit): List<String> =
        LoggedLines(JsonCodecs::class.java, Level.WARN).apply { use { action() } }.messages()

    sealed interface Renamed {
        data class Plain(@JsonProperty("old") val body: String = "", val count: Int = 0) : Renamed

        @JvmRecord data class Record(@JsonProperty("old") val body: String) : Renamed

        data class Field(@field:JsonProperty("old") @field:JsonAlias("older") val body: String) : Renamed

        data class All(@all:JsonProperty("old") val body: UserId) : Renamed

        @JsonTypeName("Old") data object New : Renamed
    }

    @Test
    fun nameOnTheFieldIsWrittenWithoutAWarning() {
        val values =
            listOf(Renamed.Plain("a"), Renamed.Record("a"), Renamed.Field("a"), Renamed.All(UserId("a")))
        assertThat(warnings { values.forEach { assertThat(roundTrip<Renamed>(it)).endsWith("""{"old":"a"}}""") } })
            .isEmpty()
        assertThat(roundTrip<Renamed>(Renamed.New)).isEqualTo("""{"Old":{}}""")
        assertThat(decode<Renamed>("""{"Field":{"older":"a"}}""")).isEqualTo(Renamed.Field("a"))
    }

    data class ReadOnly(
        @param:JsonProperty("a") val first: String,
        @get:JsonProperty("b") val second: UserId,
        @get:JsonProperty("c") val isThird: Boolean,
        @get:JsonProperty("d") internal val fourth: Int,
    )

    @Test
    fun nameOnTheParameterOrGetterIsOnlyRead() {
        val value = ReadOnly("x", UserId("y"), true, 1)
        assertThat(warnings { assertThat(roundTrip(value)).contains("first", "second", "isThird", "fourth") })
            .isEmpty()
        assertThat(decode<ReadOnly>("""{"ReadOnly":{"a":"x","b":"y","c":true,"d":1}}""")).isEqualTo(value)
    }

    data class Secret(@get:JsonIgnore val password: String)

    @Test
    fun hiddenPropertyIsRefused() {
        assertRefused("Secret.password", "@JsonIgnore") { codec<Secret>() }
    }
}
