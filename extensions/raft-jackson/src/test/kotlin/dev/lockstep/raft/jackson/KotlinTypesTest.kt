package dev.lockstep.raft.jackson

import dev.lockstep.raft.model.Payload
import java.math.BigDecimal
import java.util.TreeMap
import kotlin.time.Duration
import kotlin.time.Duration.Companion.seconds
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatIOException
import org.junit.jupiter.api.Test

class KotlinTypesTest {
    enum class Priority {
        LOW,
        HIGH {
            override fun toString() = "!"
        },
    }

    sealed interface Command {
        data class Put(val key: String, val priority: Priority) : Command

        data object Clear : Command

        object Ping : Command {
            const val VERSION = 1
        }

        sealed class Admin : Command {
            abstract val by: UserId

            data class Pause(override val by: UserId) : Admin()
        }
    }

    @Test
    fun sealedTypesHoldDataClassesAndObjects() {
        assertThat(roundTrip<Command>(Command.Put("a", Priority.HIGH)))
            .isEqualTo("""{"Put":{"key":"a","priority":"HIGH"}}""")
        assertThat(roundTrip<Command>(Command.Clear)).isEqualTo("""{"Clear":{}}""")
        assertThat(decode<Command>(roundTrip<Command>(Command.Ping))).isSameAs(Command.Ping)
        assertThat(roundTrip<Command.Admin>(Command.Admin.Pause(UserId("u"))))
            .isEqualTo("""{"Pause":{"by":"u"}}""")
        assertThat(roundTrip(Unit)).isEqualTo("""{"Unit":{}}""")
    }

    data class Nullables(
        val text: String?,
        val count: Int?,
        val list: List<String?>?,
        val map: Map<String?, Int?>,
        val set: Set<Command.Put?>,
    )

    @Test
    fun nullableTypesTellNullFromZeroAndEmpty() {
        assertThat(roundTrip(Nullables(null, null, null, emptyMap(), emptySet())))
            .isEqualTo("""{"Nullables":{"list":null}}""")
        assertThat(roundTrip(Nullables("", 0, emptyList(), emptyMap(), emptySet())))
            .isEqualTo("""{"Nullables":{"count":0,"text":""}}""")
        val put = Command.Put("a", Priority.LOW)
        roundTrip(Nullables("a", 1, listOf(null, "b"), mapOf(null to 1, "a" to null), setOf(put, null)))
    }

    @ConsistentCopyVisibility
    data class Hidden private constructor(private val name: String, internal val tags: List<String>) {
        init {
            require(name != "root") { "reserved" }
        }

        companion object {
            fun of(name: String) = Hidden(name, listOf(name))
        }
    }

    @Test
    fun privateConstructorRunsItsChecksAndGetsNoNull() {
        roundTrip(Hidden.of("a"))
        assertRefused("reserved") { decode<Hidden>("""{"Hidden":{"name":"root"}}""") }
        assertRefused("null") { decode<Hidden>("""{"Hidden":{"name":"a","tags":[null]}}""") }
        assertThatIOException()
            .isThrownBy { holder(Hidden.of("a")).load("""{"name":null}""") }
            .withMessageContaining("name is null")
    }

    @JvmInline value class Price(val cents: Cents)

    @JvmInline value class Tags(val all: List<UserId>)

    @JvmInline value class Note(val text: String?)

    @JvmInline value class Rate(val value: BigDecimal)

    @JvmInline value class Level(val priority: Priority)

    @JvmInline value class Id<T>(val raw: Long)

    data class Values(
        val amount: Cents,
        val tip: Cents?,
        val user: UserId?,
        val price: Price,
        val prices: List<Price>,
        val balances: Map<UserId, Cents>,
    )

    data class OddValues(
        val tags: Tags,
        val boxedTags: List<Tags>,
        val note: Note,
        val maybeNote: Note?,
        val id: Id<Values>,
        val levels: Map<Level, Id<String>>,
        val rates: List<Rate>,
    )

    private val values =
        Values(
            Cents(1),
            Cents(2),
            UserId("u"),
            Price(Cents(3)),
            listOf(Price(Cents(4))),
            mapOf(UserId("v") to Cents(5)),
        )

    @Test
    fun valueClassIsStoredAsItsUnderlyingValue() {
        assertThat(roundTrip(values))
            .isEqualTo(
                """{"Values":{"amount":1,"balances":[["v",5]],"price":3,"prices":[4],"tip":2,"user":"u"}}"""
            )
        roundTrip(values.copy(tip = null, user = null))
        assertThat(roundTrip(Cents(7))).isEqualTo("7")
        val tags = Tags(listOf(UserId("a")))
        for (note in listOf(null, Note(null), Note("a"))) {
            val levels = mapOf(Level(Priority.HIGH) to Id<String>(2))
            roundTrip(
                OddValues(tags, listOf(tags), note ?: Note(null), note, Id(1), levels, listOf(Rate(BigDecimal.TEN))),
            )
        }
    }

    @Test
    fun valueClassRunsItsCheckInEveryPosition() {
        val json = roundTrip(values)
        for (number in 1..5) {
            assertRefused("not positive") { decode<Values>(json.replace("$number", "-$number")) }
        }
        assertRefused("not positive") { decode<Values>(json.replace(""""amount":1,""", "")) }
        for (name in listOf("u", "v")) {
            assertRefused("blank") { decode<Values>(json.replace("\"$name\"", "\" \"")) }
        }
    }

    @Test
    fun valueClassKeepsTheLimitsOfRequests() {
        assertRefused("scale") {
            JsonCodecs.decodeUntrusted(codec<Rate>(), Payload.of("1E+99999999"))
        }
    }

    data class Plain(val balances: Map<String, Long>, val priorities: List<Priority>)

    data class Wrapped(val balances: Map<UserId, Cents>, val priorities: List<Level>)

    @Test
    fun wrappingAValueChangesNeitherBytesNorHash() {
        val plain = holder(Plain(mapOf("b" to 1, "a" to 2), listOf(Priority.LOW)))
        val wrapped =
            holder(Wrapped(mapOf(UserId("b") to Cents(1), UserId("a") to Cents(2)), listOf(Level(Priority.LOW))))
        assertThat(wrapped.json()).isEqualTo(plain.json())
        assertThat(wrapped.hash()).isEqualTo(plain.hash())
        assertThat(wrapped.parts()).isEqualTo(plain.parts())
        assertThat(wrapped.stateHasher()!!.scheme()).isEqualTo(plain.stateHasher()!!.scheme())
        assertThat(wrapped.formatChangesSince(plain.formatDescription())).isEmpty()
    }

    data class Library(
        val int: UInt,
        val longs: List<ULong>,
        val timeout: Duration,
        val timeouts: Map<UByte, Duration?>,
        val pair: Pair<String, Int?>,
        val triple: Triple<Cents, Unit, List<Pair<Int, Int>>>,
    )

    @Test
    fun typesOfKotlinsLibraryAreStored() {
        val timeouts = mapOf(UByte.MAX_VALUE to Duration.INFINITE, UByte.MIN_VALUE to null)
        roundTrip(
            Library(
                UInt.MAX_VALUE,
                listOf(ULong.MAX_VALUE),
                5.seconds,
                timeouts,
                "a" to null,
                Triple(Cents(1), Unit, listOf(0 to 1)),
            )
        )
    }

    data class Page<out T>(val items: List<T>, val first: T, val next: Page<T>? = null)

    sealed interface Outcome<out E, out T> {
        data class Ok<T>(val value: T) : Outcome<Nothing, T>

        data class Failed<E>(val error: E) : Outcome<E, Nothing>

        data object Pending : Outcome<Nothing, Nothing>
    }

    data class Generics(val users: Page<UserId>, val counts: Page<Int?>, val outcomes: List<Outcome<String, Int>>)

    data class Endless<T>(val next: Endless<List<T>>?)

    data class HoldsEndless(val endless: Endless<String>)

    data class Starred(val page: Page<*>)

    @Test
    fun genericClassIsStoredWhereItsArgumentsAreKnown() {
        val user = Page(listOf(UserId("a")), UserId("b"))
        val outcomes = listOf(Outcome.Ok(1), Outcome.Failed("no"), Outcome.Pending)
        roundTrip(Generics(user.copy(next = user), Page(listOf(null, 0), null), outcomes))
        assertRefused("Page.items") { codec<Page<String>>() }
        assertRefused("Page.items") { codec<Starred>() }
        assertRefused("Endless") { codec<HoldsEndless>() }
    }

    data class Key(val user: UserId, val day: Int)

    data class Collections(
        val none: List<String> = emptyList(),
        val some: List<String> = listOf("a", "b"),
        val one: Set<String> = setOf("a"),
        val built: Map<String, Int> = buildMap { put("b", 1); put("a", 2) },
        val byKey: MutableMap<Key, MutableList<Int>> = mutableMapOf(),
        val sorted: TreeMap<String, Int> = TreeMap(),
        val commands: Map<Command, List<Command>> = emptyMap(),
    )

    @Test
    fun kotlinsCollectionsAreStoredInTheirOrder() {
        val state = Collections(commands = mapOf(Command.Clear to listOf(Command.Ping)))
        state.byKey[Key(UserId("z"), 1)] = mutableListOf(1)
        state.byKey[Key(UserId("a"), 2)] = mutableListOf(1)
        roundTrip(state)
        val restored = holder(state).let { it.load(it.json()) }
        assertThat(restored.built.keys).containsExactly("b", "a")
        assertThat(restored.byKey.keys.map { it.day }).containsExactly(1, 2)
        restored.byKey.values.first() += 2
        assertThat(restored.byKey.values).containsExactly(mutableListOf(1, 2), mutableListOf(1))
    }

    data class Job(val tags: List<String>, val log: MutableList<String>)

    data class Jobs(val all: List<Job>)

    @Test
    fun restoreSharesNoMutableDataClass() {
        val state = holder(Jobs(List(3) { Job(emptyList(), mutableListOf("a")) }))
        val restored = state.load(state.json())
        restored.all[1].log += "b"
        assertThat(restored.all.map { it.log.size }).containsExactly(1, 2, 1)
    }

    data class Shared(val log: MutableList<String>, val jobs: List<Job>, val again: List<Job>)

    @Test
    fun collectionMayBeHeldTwiceOnlyIfBothPlacesAreReadOnly() {
        fun warnings(state: Shared) = holder(state).snapshot().warnings()
        for (size in listOf(2, 100)) {
            val tags = MutableList(size) { "a" }
            val jobs = List(size) { Job(tags, mutableListOf()) }
            assertThat(warnings(Shared(mutableListOf(), jobs, emptyList()))).isEmpty()
            assertThat(warnings(Shared(tags, jobs, emptyList()))).singleElement().asString().contains("Shared.log")
            assertThat(warnings(Shared(mutableListOf(), jobs, jobs))).singleElement().asString().contains("log")
        }
    }

    data class Keys(val all: List<Key>)

    @Test
    fun restoreSharesEqualImmutableDataClasses() {
        val state = holder(Keys(List(2) { Key(UserId("a"), 1) }))
        val (first, second) = state.load(state.json()).all
        assertThat(first).isSameAs(second)
    }

    data class Counter(var count: Int)

    @Test
    fun varIsRefusedOnlyInTheState() {
        assertRefused("Counter.count", "val", "copy()") { holder(Counter(1)) }
        assertThat(decode<Counter>(codec<Counter>().encode(Counter(1)).asString())).isEqualTo(Counter(1))
    }

    data class WithBody(val id: String) {
        val history = mutableListOf<String>()
    }

    data class WithLazy(val id: String) {
        val upper by lazy { id.uppercase() }
    }

    sealed class Stamped(val at: Long) {
        data class Created(val id: String) : Stamped(System.nanoTime())
    }

    data object Registry {
        var count = 0
    }

    sealed class Harmless(open val id: String) {
        data class Derived(override val id: String) : Harmless(id) {
            val length get() = id.length

            @delegate:Transient val upper by lazy { id.uppercase() }
        }

        data object Nobody : Harmless("")
    }

    @Test
    fun propertyThatWouldBeLostIsRefused() {
        assertRefused("WithBody.history", "get() =") { codec<WithBody>() }
        assertRefused("WithLazy.upper", "@delegate:Transient") { codec<WithLazy>() }
        assertRefused("Stamped.at") { codec<Stamped>() }
        assertRefused("Registry.count") { codec<Registry>() }
        roundTrip<Harmless>(Harmless.Derived("a"))
        roundTrip<Harmless>(Harmless.Nobody)
    }

    class Ordinary(val id: String)

    interface Open

    data class Loose(val id: String) {
        override fun equals(other: Any?) = other is Loose

        override fun hashCode() = 0
    }

    data class LooseKeys(val keys: Set<Loose>)

    data class Anything(val value: Any)

    @Test
    fun otherClassesAreRefused() {
        assertRefused("Ordinary", "data class") { codec<Ordinary>() }
        assertRefused("Open", "sealed") { codec<Open>() }
        assertRefused("must not override equals") { codec<LooseKeys>() }
        assertRefused("Anything.value") { codec<Anything>() }
    }
}
