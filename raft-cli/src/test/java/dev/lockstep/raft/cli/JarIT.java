package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a copy of the jar, which holds only parts of its dependencies. */
@Tag("slow")
class JarIT {
    @TempDir Path directory;

    @Test
    void jarRunsOnItsOwn() throws Exception {
        Path jar = Files.copy(Path.of("target/lockstep.jar"), directory.resolve("lockstep.jar"));
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            assertThat(zip.stream()).noneMatch(entry -> entry.getName().startsWith("io/netty"));
        }
        run("completion").prints("--safe-to-stop", "allow-founding");
        Files.writeString(directory.resolve("ca.pem"), "");
        run("status", "--json", "--cacert", "ca.pem").fails(2, "holds no certificate");
        assertThat(run("storage", "verify", "absent").fails(3, "absent").err()).hasLineCount(1);
    }

    private Run run(String... arguments) throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        ProcessBuilder builder =
                new ProcessBuilder(
                        java.toString(), "-XX:TieredStopAtLevel=1", "-jar", "lockstep.jar");
        builder.command().addAll(List.of(arguments));
        builder.environment()
                .keySet()
                .removeIf(name -> name.matches(".*JAVA.*_OPTIONS|LOCKSTEPCTL_.*"));
        int exit =
                builder.directory(directory.toFile())
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile())
                        .start()
                        .waitFor();
        return new Run(exit, Files.readString(out), Files.readString(err));
    }
}
