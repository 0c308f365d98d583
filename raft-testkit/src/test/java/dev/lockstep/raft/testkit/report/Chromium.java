package dev.lockstep.raft.testkit.report;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the headless browser that {@code CHROME_BIN} names, or else one on the path. */
final class Chromium {
    private Chromium() {}

    static Optional<Path> find() {
        String configured = System.getenv("CHROME_BIN");
        if (configured != null) {
            return Optional.of(Path.of(configured));
        }
        return Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                .flatMap(
                        directory ->
                                Stream.of("google-chrome", "chromium", "chromium-browser")
                                        .map(name -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Returns a page's DOM after it has loaded. Writes temporary files next to the page. */
    static String load(Path browser, Path page) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                browser.toString(),
                                "--headless",
                                "--disable-gpu",
                                "--disable-quic",
                                "--no-first-run",
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--disable-sync",
                                "--host-resolver-rules=MAP * ~NOTFOUND",
                                "--user-data-dir=" + page.resolveSibling("profile"),
                                "--dump-dom"));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add("--no-sandbox"); // Chromium does not start as root otherwise
        }
        command.add(page.toUri().toString());
        Path dom = page.resolveSibling("dom.txt");
        Path errors = page.resolveSibling("errors.txt");
        Process process =
                new ProcessBuilder(command)
                        .redirectOutput(dom.toFile())
                        .redirectError(errors.toFile())
                        .start();
        try {
            if (!process.waitFor(2, TimeUnit.MINUTES) || process.exitValue() != 0) {
                throw new IOException("Chromium failed: " + Files.readString(errors));
            }
            return Files.readString(dom);
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
