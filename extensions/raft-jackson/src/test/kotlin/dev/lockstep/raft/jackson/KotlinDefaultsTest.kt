package dev.lockstep.raft.jackson

import com.fasterxml.jackson.annotation.JsonTypeName
import dev.lockstep.raft.model.Payload
import java.math.BigDecimal
import java.time.Instant
import java.util.EnumMap
import java.util.EnumSet
import java.util.Optional
import java.util.SortedMap
import java.util.UUID
import java.util.concurrent.TimeUnit
import kotlin.time.Duration
import kotlin.time.Duration.Companion.seconds
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

private val STARTED = Instant.now()

class KotlinDefaultsTest {
    data class Job(val id: String)

    private val old = """{"Job":{"id":"a"}}"""

    @JsonTypeName("Job")
    data class EmptyDefaults(
        val id: String,
        val int: Int = 0,
        val long: Long = 0,
        val double: Double = 0.0,
        val flag: Boolean = false,
        val unsigned: UInt = 0u,
        val wait: Duration = Duration.ZERO,
        val note: String? = null,
        val limit: Int? = null,
        val tip: Cents? = null,
        val user: UserId? = null,
        val optional: Optional<String> = Optional.empty(),
        val list: List<String> = emptyList(),
        val listed: List<String> = listOf(),
        val mutable: MutableList<String> = mutableListOf(),
        val set: Set<String> = setOf(),
        val map: Map<String, Int> = emptyMap(),
        val sorted: SortedMap<String, Int> = sortedMapOf(),
        val units: EnumSet<TimeUnit> = EnumSet.noneOf(TimeUnit::class.java),
        val byUnit: EnumMap<TimeUnit, Int> = EnumMap(TimeUnit::class.java),
        val concurrent: Map<String, Int> = java.util.concurrent.ConcurrentHashMap(),
        val queue: List<String> = ArrayDeque(),
        val javaList: List<String> = java.util.List.of(),
        val javaSet: Set<String> = java.util.Set.of(),
        val javaMap: Map<String, Int> = java.util.Collections.emptyMap(),
    )

    @Test
    fun newPropertyWithAnEmptyDefaultChangesNoCommand() {
        assertThat(roundTrip(EmptyDefaults("a"))).isEqualTo(old)
        assertThat(changes<Job, EmptyDefaults>()).isEmpty()
    }

    @Test
    fun earlierReleaseRestoresASnapshotUntilANewPropertyIsUsed() {
        val earlier = holder(Job(""))
        assertThat(holder(EmptyDefaults("")).load(holder(Job("a")).json())).isEqualTo(EmptyDefaults("a"))
        assertThat(earlier.load(holder(EmptyDefaults("a")).json())).isEqualTo(Job("a"))
        assertThat(runCatching { earlier.load(holder(EmptyDefaults("a", note = "b")).json()) }.exceptionOrNull())
            .hasMessageContaining("no component \"note\"")
    }

    data class Retry(val attempts: Int = 3, val log: MutableList<String> = mutableListOf())

    @JsonTypeName("Job")
    data class ConstantDefaults(
        val id: String,
        val queue: String = "main",
        val unit: TimeUnit = TimeUnit.DAYS,
        val user: UserId = UserId("system"),
        val price: BigDecimal = BigDecimal("1.50"),
        val since: Instant = Instant.EPOCH,
        val timeout: java.time.Duration = java.time.Duration.ofSeconds(5),
        val retry: Retry = Retry(),
        val command: KotlinTypesTest.Command = KotlinTypesTest.Command.Clear,
    )

    @Test
    fun constantDefaultFillsAPropertyThatNoWriterOmits() {
        decode<ConstantDefaults>(old).retry.log += "not shared"
        assertThat(decode<ConstantDefaults>(old)).isEqualTo(ConstantDefaults("a"))
        assertThat(decode<ConstantDefaults>(" $old")).isEqualTo(ConstantDefaults("a"))
        assertThat(changes<Job, ConstantDefaults>()).isEmpty()
        assertThat(roundTrip(ConstantDefaults("a"))).contains(""""queue":"main"""")
    }

    @JsonTypeName("Job") data class InMain(val id: String, val queue: String = "main")

    @JsonTypeName("Job") data class InOther(val id: String, val queue: String = "other")

    @JsonTypeName("Job") data class InLane(val id: String, val lane: String = "main")

    @JsonTypeName("Job") data class NullableList(val id: String, val allowed: List<String>?)

    @Test
    fun changeThatGivesOldDataTwoMeaningsIsReported() {
        assertThat(changes<InMain, InMain>()).isEmpty()
        assertThat(changes<InMain, InOther>()).singleElement().asString().contains("main", "other", "Keep the default")
        assertThat(changes<Job, NullableList>()).singleElement().asString().contains("without the question mark")
    }

    @Test
    fun renamedPropertyOfAnEventDoesNotReadAsItsDefault() {
        val event = JsonCodecs.ofEvents(InMain::class.java).encode(InMain("a", "fast"))
        assertRefused("renamed") { JsonCodecs.ofEvents(InLane::class.java).decode(event) }
    }

    data class Region(val name: String) {
        companion object {
            @JvmField val INSTANCE = Region(System.getProperty("user.name"))
        }
    }

    @JsonTypeName("Job") data class InRegion(val id: String, val region: Region = Region.INSTANCE)

    @Test
    fun fieldOfACompanionIsNoConstant() {
        assertRefused("not a constant") { decode<InRegion>(old) }
    }

    @JsonTypeName("Job") data class RandomId(val id: String, val token: UUID = UUID.randomUUID())

    @JsonTypeName("Job") data class FromStatic(val id: String, val at: Instant = STARTED)

    @JsonTypeName("Job") data class Nested(val id: String, val inner: RandomId = RandomId("b"))

    @JsonTypeName("Job") data class Clocked(val id: String, val at: Long = System.currentTimeMillis())

    data class Stamp(val nanos: Long) {
        constructor() : this(System.nanoTime())
    }

    @JvmInline
    value class Token(val text: String) {
        constructor() : this(UUID.randomUUID().toString())
    }

    @JsonTypeName("Job")
    data class Secondary(
        val id: String,
        val stamp: Stamp = Stamp(),
        val token: Token = Token(),
        val fixed: Stamp = Stamp(1),
    )

    @Test
    fun defaultThatIsNotConstantNeverRunsInDecoding() {
        assertThat(changes<Job, Secondary>()).hasSize(2).noneMatch { "fixed" in it }
        assertRefused("token", "not a constant") { decode<RandomId>(old) }
        assertRefused("at", "not a constant") { decode<FromStatic>(old) }
        assertRefused("inner", "not a constant") { decode<Nested>(old) }
        assertRefused("at", "is missing") { decode<Clocked>(old) }
        assertThat(changes<Job, RandomId>()).singleElement().asString().contains("token", "nullable")
        roundTrip(Nested("a"))
        roundTrip(Clocked("a", 0))
    }

    @JsonTypeName("Job") data class Attempts(val id: String, val attempts: Int)

    @JsonTypeName("Job") data class ThreeAttempts(val id: String, val attempts: Int = 3)

    @JsonTypeName("Job")
    data class OtherDefaults(
        val id: String,
        val enabled: Boolean = true,
        val limit: Int? = 10,
        val tags: List<String> = listOf("a"),
        val maybeTags: List<String>? = null,
        val wait: Duration = 5.seconds,
        val zero: Double = -0.0,
    )

    @Test
    fun emptyValueIsWrittenIfTheDefaultIsAnother() {
        assertThat(roundTrip(ThreeAttempts("a", 0))).isEqualTo("""{"Job":{"attempts":0,"id":"a"}}""")
        assertThat(roundTrip(OtherDefaults("a", false, null, emptyList(), emptyList(), Duration.ZERO, 0.0)))
            .isEqualTo(
                """{"Job":{"enabled":false,"id":"a","limit":null,"maybeTags":[],"tags":[],"wait":0,"zero":0.0}}"""
            )
        roundTrip(OtherDefaults("a"))
    }

    @Test
    fun absenceThatCouldMeanZeroOrTheDefaultIsRefused() {
        assertThat(roundTrip(Attempts("a", 0))).isEqualTo(roundTrip(Job("a")))
        assertRefused("attempts", "remove its default", "Int? = null") { decode<ThreeAttempts>(old) }
        assertThat(changes<Job, ThreeAttempts>()).singleElement().asString().contains("attempts")
        assertThat(changes<Attempts, ThreeAttempts>()).singleElement().asString().contains("attempts")
        assertThat(changes<Job, OtherDefaults>()).hasSize(6)
        assertThat(changes<ThreeAttempts, Attempts>()).isEmpty()
    }

    @Test
    fun commandWithSuchAnAbsenceIsHeldBack() {
        val check = codec<Job>().commandSchema()!!.checkFor(codec<ThreeAttempts>().commandSchema()!!.description())!!
        assertThat(check.unsupportedPart(Payload.of(old))).contains("absence", "attempts")
    }

    @Test
    fun resultIsNoExceptionBecauseEarlierReleasesOmitItsZeros() {
        assertRefused("attempts") { resultCodec<ThreeAttempts>().decode(Payload.of(old)) }
    }

    @JvmRecord data class OldRecord(val id: String, val attempts: Int = 3)

    @Test
    fun jvmRecordWithSuchADefaultIsRefusedAtStart() {
        assertRefused("OldRecord.attempts", "remove its default") { codec<OldRecord>() }
        assertRefused("OldRecord.attempts") { holder(OldRecord("a")) }
    }

    data class Wide(
        val p0: Long = 0, val p1: Int = 0, val p2: Int = 0, val p3: Int = 0, val p4: Int = 0,
        val p5: Int = 0, val p6: Int = 0, val p7: Int = 0, val p8: Int = 0, val p9: Int = 0,
        val p10: Int = 0, val p11: Int = 0, val p12: Int = 0, val p13: Int = 0, val p14: Int = 0,
        val p15: Int = 0, val p16: Int = 0, val p17: Int = 0, val p18: Int = 0, val p19: Int = 0,
        val p20: Int = 0, val p21: Int = 0, val p22: Int = 0, val p23: Int = 0, val p24: Int = 0,
        val p25: Int = 0, val p26: Int = 0, val p27: Int = 0, val p28: Int = 0, val p29: Int = 0,
        val p30: Int = 0, val p31: String = "x", val p32: Int = 0, val p33: String = "y",
    )

    @Test
    fun defaultsAreFoundBeyondOneMask() {
        assertThat(decode<Wide>("""{"Wide":{}}""")).isEqualTo(Wide())
    }

    data class Overloaded(val id: String, val count: Int = 0) {
        constructor(id: String, count: Int = 5, extra: Int) : this(id, count + extra)
    }

    data class Branching(val id: String, val size: Int = if (id == "") 0 else 1, val queue: String = "q")

    @Test
    fun otherCodeIsNotMistakenForAConstant() {
        assertThat(roundTrip(Overloaded("a"))).isEqualTo("""{"Overloaded":{"id":"a"}}""")
        assertThat(decode<Branching>("""{"Branching":{"id":"a","size":1}}""")).isEqualTo(Branching("a"))
        assertRefused("size") { decode<Branching>("""{"Branching":{"id":""}}""") }
    }
}
