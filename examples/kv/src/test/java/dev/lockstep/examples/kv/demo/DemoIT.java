package dev.lockstep.examples.kv.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.JavaCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the demo in separate processes. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
class DemoIT {
    private static final Pattern NODE = Pattern.compile("redis-cli -p (\\d+) ");
    @TempDir private Path directory;

    @Test
    void checkPrintsOneLineAndExitsWithZero() throws Exception {
        Process demo = start("--check");
        String printed = new String(demo.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(demo.waitFor()).as(printed + log()).isZero();
        assertThat(printed.lines()).singleElement().asString().startsWith("OK: 5000 keys");
    }

    @Test
    void serversExitWithTheDemo() throws Exception {
        Process demo = start("--data", directory.resolve("data").toString());
        List<ProcessHandle> servers = new ArrayList<>();
        try (BufferedReader printed =
                new BufferedReader(
                        new InputStreamReader(demo.getInputStream(), StandardCharsets.UTF_8))) {
            String instructions =
                    String.join(
                            "\n",
                            printed.lines().takeWhile(line -> !line.contains("Ctrl-C")).toList());
            assertThat(NODE.matcher(instructions).results()).as(log()).hasSize(3);
            Matcher dashboard = Pattern.compile("Dashboard: (\\S+)/").matcher(instructions);
            assertThat(dashboard.find()).as(instructions).isTrue();
            assertThat(instructions).contains("lockstep status --endpoint " + dashboard.group(1));
            try (InputStream page = URI.create(dashboard.group(1)).toURL().openStream()) {
                assertThat(page).asString(StandardCharsets.UTF_8).contains("<title>Lockstep");
            }
            assertThat(directory.resolve("data/admin-token")).isNotEmptyFile();
            demo.descendants().forEach(servers::add);
            assertThat(servers).hasSize(3);
            demo.destroyForcibly().waitFor();
        }
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> servers.stream().noneMatch(ProcessHandle::isAlive));
        assertThat(directory.resolve("data/n1")).as("data that it was given").isDirectory();
    }

    private Process start(String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(JavaCommand.of(Demo.class)));
        command.addAll(List.of(options));
        ProcessBuilder demo = new ProcessBuilder(command);
        demo.environment().put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1"); // for its servers
        return demo.redirectError(directory.resolve("log").toFile()).start();
    }

    private String log() throws IOException {
        return "\n" + Files.readString(directory.resolve("log"));
    }
}
