package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a copy of the jar, without any other class path. */
@Tag("slow")
class JarIT {
    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;

    @Test
    void jarRunsOnItsOwn() throws Exception {
        Files.copy(Path.of("target/lockstep.jar"), directory.resolve("lockstep.jar"));
        run("completion").prints("--safe-to-stop", "allow-founding");
        Files.writeString(directory.resolve("ca.pem"), "");
        run("status", "--json", "--cacert", "ca.pem").fails(2, "holds no certificate");
        assertThat(run("storage", "verify", "absent").fails(3, "absent").err()).hasLineCount(1);
    }

    @Test
    void witnessServesMetricsAndStopsOnASignal() throws Exception {
        Files.copy(Path.of("target/lockstep.jar"), directory.resolve("lockstep.jar"));
        String admin = ports.next("admin").substring("admin=".length());
        Files.writeString(
                directory.resolve("w.properties"),
                """
                    cluster=shop
                    node=w
                    peers=%s, %s, %s
                    witnesses=w
                    storage.directory=data
                    storage.segment-bytes=1MiB
                    admin.listen=%s
                    """
                        .formatted(ports.next("n1"), ports.next("n2"), ports.next("w"), admin));
        ports.letHostsListen();
        Path log = directory.resolve("err");
        Process witness = start("witness", "--config", "w.properties");
        try {
            await().atMost(Duration.ofMinutes(1))
                    .until(
                            () ->
                                    !witness.isAlive()
                                            || Files.readString(log)
                                                    .contains("is running as a witness"));
            assertThat(log).content().contains("is running as a witness");
            try (InputStream metrics =
                    URI.create("http://" + admin + "/metrics").toURL().openStream()) {
                assertThat(metrics).asString(StandardCharsets.UTF_8).contains("lockstep_");
            }
            witness.destroy();
            witness.waitFor();
            assertThat(log).content().contains("Witness w has stopped");
        } finally {
            witness.destroyForcibly();
        }
    }

    private Run run(String... arguments) throws Exception {
        int exit = start(arguments).waitFor();
        return new Run(
                exit,
                Files.readString(directory.resolve("out")),
                Files.readString(directory.resolve("err")));
    }

    private Process start(String... arguments) throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        ProcessBuilder builder =
                new ProcessBuilder(
                        java.toString(), "-XX:TieredStopAtLevel=1", "-jar", "lockstep.jar");
        builder.command().addAll(List.of(arguments));
        builder.environment()
                .keySet()
                .removeIf(name -> name.matches(".*JAVA.*_OPTIONS|LOCKSTEP.*"));
        return builder.directory(directory.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
    }
}
