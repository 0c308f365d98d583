package dev.lockstep.raft.runtime.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class DescriptorShortageTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Too many open files",
                "Too many open files in system",
                "No file descriptors available"
            })
    void knownReasonCountsAfterTheShortageHasEnded(String reason) {
        var nativeError = new Exception("While open a file for appending: 7.sst: " + reason);

        assertThat(
                        List.of(
                                new IOException(reason),
                                new FileSystemException("f", null, reason),
                                new FileNotFoundException("f (" + reason + ")"),
                                new UncheckedIOException(new IOException("7.sst: " + reason)),
                                new IOException("cannot open the store", nativeError)))
                .allMatch(DescriptorShortage::isCauseOf);
    }

    @Test
    void otherFailuresAreNoShortage() {
        String name = "Too many open files";

        assertThat(
                        List.of(
                                new IOException(),
                                new IOException("7.sst: Eingabe-/Ausgabefehler"),
                                new IOException("While open: " + name + ": Input/output error"),
                                new IOException("cannot read /data/" + name),
                                new FileNotFoundException(name + " (Permission denied)"),
                                new NoSuchFileException(name),
                                new FileSystemException(name, null, "I/O error"),
                                new IllegalArgumentException("unknown ticket: " + name)))
                .noneMatch(DescriptorShortage::isCauseOf);
    }

    /** The C library reports in German if it has that translation, and otherwise in English. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void realShortageIsRecognizedInAnyLanguage() throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "ulimit -n 256 && exec \"$@\"",
                                "sh",
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                // The JVM's own threads must not open and close files meanwhile.
                                "-XX:-UseContainerSupport",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Exhausting.class.getName())
                        .redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C.UTF-8");
        builder.environment().put("LANGUAGE", "de");
        Process process = builder.start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains(
                            "during, real: true",
                            "during, unknown: true",
                            "during, missing file: false",
                            "during, no I/O: false",
                            "after, real: true",
                            "after, unknown: false");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Checks failures while its process has no free descriptor, and afterwards. */
    static final class Exhausting {
        public static void main(String[] args) throws IOException {
            IOException unknown = new IOException("7.sst: Trop de fichiers ouverts");
            report("before, unknown", unknown);
            List<FileInputStream> held = new ArrayList<>();
            try {
                while (true) {
                    held.add(new FileInputStream("/dev/null"));
                }
            } catch (IOException real) {
                report("during, real", real);
                report("during, unknown", unknown);
                report("during, missing file", new NoSuchFileException("f"));
                report("during, no I/O", new IllegalStateException());
                for (FileInputStream each : held) {
                    each.close();
                }
                report("after, real", real);
                report("after, unknown", unknown);
            }
        }

        private static void report(String label, Throwable failure) {
            System.out.println(label + ": " + DescriptorShortage.isCauseOf(failure));
        }
    }
}
