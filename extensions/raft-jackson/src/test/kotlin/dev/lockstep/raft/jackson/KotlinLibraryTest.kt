package dev.lockstep.raft.jackson

import dev.lockstep.raft.model.Payload
import java.io.File
import java.lang.classfile.Annotation
import java.lang.classfile.AnnotationElement
import java.lang.classfile.AnnotationValue
import java.lang.classfile.ClassFile
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute
import java.net.URLClassLoader
import java.nio.file.Files
import java.nio.file.Path
import java.util.function.Function
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.io.TempDir

/** Runs the codecs without the metadata library, and with one that is older than the compiler. */
class KotlinLibraryTest {
    enum class Kind {
        A
    }

    sealed interface Command {
        @JvmRecord
        data class Put(
            val kind: Kind,
            val queue: String = "main",
            val note: String? = null,
            val tags: List<String> = listOf(),
        ) : Command
    }

    data class Plain(val id: String)

    @JvmRecord data class Inlined(val amount: Cents)

    @JvmRecord data class PrivatelyInlined(private val user: UserId)

    @JvmRecord data class Attempts(val attempts: Int = 3)

    /** Returns the decoded value as text, or the message of the refusal. */
    class Decoder : Function<List<String>, String> {
        override fun apply(typeAndJson: List<String>) =
            try {
                JsonCodecs.of(Class.forName(typeAndJson[0])).decode(Payload.of(typeAndJson[1])).toString()
            } catch (e: IllegalArgumentException) {
                "refused: ${e.message}"
            }
    }

    private val classPath = System.getProperty("java.class.path").split(File.pathSeparator).map(Path::of)

    private fun decode(path: List<Path>, type: Class<*>, json: String): String =
        URLClassLoader(path.map { it.toUri().toURL() }.toTypedArray(), ClassLoader.getPlatformClassLoader()).use {
            @Suppress("UNCHECKED_CAST") // that of Decoder
            val decoder =
                it.loadClass(Decoder::class.java.name).getConstructor().newInstance() as Function<List<String>, String>
            decoder.apply(listOf(type.name, json))
        }

    private fun withoutLibrary(type: Class<*>, json: String = "") =
        decode(classPath.filterNot { "kotlin-metadata" in it.fileName.toString() }, type, json)

    @Test
    fun jvmRecordNeedsNoLibraryForNullsAndDefaults() {
        assertThat(withoutLibrary(Command::class.java, """{"Put":{"kind":"A"}}"""))
            .isEqualTo(Command.Put(Kind.A).toString())
        assertThat(withoutLibrary(Attempts::class.java)).contains("refused", "remove its default")
    }

    @Test
    fun anyOtherClassIsRefusedWithTheDependency() {
        for (type in listOf(Plain::class, Inlined::class, PrivatelyInlined::class)) {
            assertThat(withoutLibrary(type.java)).contains("org.jetbrains.kotlin:kotlin-metadata-jvm")
        }
    }

    @Test
    fun classOfANewerCompilerIsRead(@TempDir folder: Path) {
        val name = Plain::class.java.name.replace('.', '/') + ".class"
        val future = AnnotationElement.ofArray("mv", *listOf(9, 9, 0).map(AnnotationValue::ofInt).toTypedArray())
        val original = ClassFile.of().parse(javaClass.getResource("/$name")!!.readBytes())
        val changed =
            ClassFile.of().transformClass(original) { builder, element ->
                if (element is RuntimeVisibleAnnotationsAttribute) {
                    val metadata = element.annotations().single()
                    val elements = metadata.elements().filterNot { it.name().equalsString("mv") } + future
                    builder.with(RuntimeVisibleAnnotationsAttribute.of(Annotation.of(metadata.classSymbol(), elements)))
                } else {
                    builder.with(element)
                }
            }
        Files.createDirectories(folder.resolve(name).parent)
        Files.write(folder.resolve(name), changed)
        assertThat(decode(listOf(folder) + classPath, Plain::class.java, """{"Plain":{"id":"a"}}"""))
            .isEqualTo("Plain(id=a)")
    }
}
