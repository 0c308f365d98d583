package dev.lockstep.examples.kv.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.File;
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
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the demo with the README's command. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
class DemoIT {
    private static final Pattern NODE = Pattern.compile("redis-cli -p (\\d+) ");
    @TempDir private Path directory;

    @Test
    void checkPrintsOneLineAndNoJvmWarningAndExitsWithZero() throws Exception {
        Process demo = start("--check");
        String printed = new String(demo.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(demo.waitFor()).as(printed + log()).isZero();
        assertThat(printed.lines()).singleElement().asString().startsWith("OK: 5000 keys");
        assertThat(log()).doesNotContain("WARNING: ", "VM warning: ");
    }

    @Test
    @Tag("long")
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

    @Test
    @Tag("long")
    void dashboardOpensGreen() throws Exception {
        Optional<String> browser = findBrowser();
        assumeTrue(
                browser.isPresent() || System.getenv("REQUIRE_BROWSER") != null,
                "install Chromium or set CHROME_BIN");
        Process demo = start();
        try (BufferedReader printed = demo.inputReader(StandardCharsets.UTF_8)) {
            String url =
                    printed.lines()
                            .filter(line -> line.startsWith("Dashboard: "))
                            .findFirst()
                            .orElseThrow()
                            .split(" ", 2)[1];
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .untilAsserted(
                            () ->
                                    assertThat(render(browser.orElseThrow(), url))
                                            .as(log())
                                            .doesNotContain("FOUNDING_WAITS", "LOOP_STALLED")
                                            .contains("good\"><strong>Healthy: tolerates 1 node"));
        } finally {
            demo.destroy();
            demo.waitFor();
        }
    }

    private static Optional<String> findBrowser() {
        Stream<String> installed =
                Pattern.compile(File.pathSeparator)
                        .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                        .flatMap(
                                path ->
                                        Stream.of("google-chrome", "chromium", "chromium-browser")
                                                .map(name -> Path.of(path, name)))
                        .filter(Files::isExecutable)
                        .map(Path::toString);
        return Optional.ofNullable(System.getenv("CHROME_BIN")).or(installed::findFirst);
    }

    /** Returns the page after its scripts have run. */
    private String render(String browser, String url) throws IOException, InterruptedException {
        Path page = directory.resolve("page.html");
        Process tab =
                new ProcessBuilder(
                                browser,
                                "--headless",
                                "--no-sandbox", // Chromium does not start as root otherwise
                                "--disable-gpu",
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--no-proxy-server",
                                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                                "--user-data-dir=" + directory.resolve("profile"),
                                "--virtual-time-budget=3000",
                                "--dump-dom",
                                url)
                        .redirectOutput(page.toFile())
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
        try {
            tab.waitFor(1, TimeUnit.MINUTES);
        } finally {
            tab.destroyForcibly();
        }
        return Files.readString(page);
    }

    private Process start(String... options) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-jar", "target/demo.jar"));
        command.addAll(List.of(options));
        ProcessBuilder demo = new ProcessBuilder(command);
        demo.environment()
                .put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1"); // also for its servers
        return demo.redirectError(directory.resolve("log").toFile()).start();
    }

    private String log() throws IOException {
        return "\n" + Files.readString(directory.resolve("log"));
    }
}
