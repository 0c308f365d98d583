package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README's first Java block as a program, changing only its port. */
class ReadmeLockTest {
    @AutoClose private final HeldPorts ports = new HeldPorts();

    @Test
    @Tag("slow")
    void lockExampleRunsWithoutAWarningAndExits(@TempDir Path directory) throws Exception {
        String source =
                Files.readString(Path.of("../../README.md"))
                        .split("```java", 2)[1]
                        .split("```", 2)[0];
        assertThat(source).contains("n1=127.0.0.1:7011");
        Files.writeString(
                directory.resolve("Restock.java"),
                source.replace("n1=127.0.0.1:7011", ports.next("n1")));
        ports.letHostsListen();
        Path output = directory.resolve("output");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "Restock.java")
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("the program ends").isTrue();
            assertThat(Files.readString(output))
                    .containsPattern("restocking with token [1-9]")
                    .doesNotContain("WARN");
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}
