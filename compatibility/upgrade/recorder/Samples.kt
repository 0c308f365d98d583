package dev.lockstep.compatibility.data

import dev.lockstep.compatibility.data.Tasks.*
import kotlin.time.Duration.Companion.milliseconds

/** The tasks of the recording 0.11-json. */
object Samples {
    @JvmStatic
    fun task(name: String) = if (name.startsWith("defaults")) Task(Id(0), name) else Task(
        Id(-7), name, 2, true, "ann", null, "", Level.HIGH, Retry(0, 1500.milliseconds), Stage.Running("w1", ULong.MAX_VALUE),
        listOf(Id(1), Id(0)), listOf(Tags(listOf("a", "b")), Tags(emptyList())), listOf(Note("n"), Note(null)),
        listOf(null, "x"), mapOf(Id(3) to UInt.MAX_VALUE), setOf(Level.HIGH), "p" to null,
        Triple(UByte.MAX_VALUE, UShort.MAX_VALUE, Unit), Box(Place(0, null)))

    @JvmStatic
    fun put(name: String): Change = Put(task(name))

    @JvmStatic
    fun changes(place: String) = listOf(put("defaults-$place"), ForgetLast, put("others-$place"))
}
