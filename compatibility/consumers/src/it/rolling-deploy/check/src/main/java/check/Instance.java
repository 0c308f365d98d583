package check;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** One member of the cluster: a directory, and the process of the release that runs in it. */
final class Instance {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Path PROJECT = Path.of("..").toAbsolutePath().normalize();

    private final String node;
    private final String peers;
    private final Path directory;
    private final Path portFile;
    private final Path log;
    private volatile Process process;
    private volatile String release;
    private volatile String port = "";

    Instance(String node, String peers) throws IOException {
        this.node = node;
        this.peers = peers;
        directory = Files.createTempDirectory(Path.of("target"), node + "-");
        portFile = directory.resolve("application.port");
        log = directory.resolve("output.log");
        Files.copy(
                PROJECT.resolve("application.properties"),
                directory.resolve("application.properties"));
    }

    String node() {
        return node;
    }

    void start(String release) throws IOException {
        start(release, Map.of());
    }

    void start(String release, Map<String, String> environment) throws IOException {
        this.release = release;
        port = "";
        Files.deleteIfExists(portFile);
        ProcessBuilder builder =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-XX:MetaspaceSize=256m",
                                "-XX:+UnlockDiagnosticVMOptions",
                                "-XX:-BytecodeVerificationRemote", // the other consumers verify
                                "-jar",
                                PROJECT.resolve(release + "/target/shop.jar").toString(),
                                "--lockstep.node=" + node,
                                "--lockstep.peers=" + peers)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        process = builder.start();
    }

    boolean isReady() throws IOException, InterruptedException {
        if (!process.isAlive()) {
            throw new AssertionError(this + " exited with status " + process.exitValue());
        }
        if (port.isEmpty() && Files.exists(portFile)) {
            port = Files.readString(portFile);
        }
        return !port.isEmpty() && send("GET", "/actuator/health/readiness").statusCode() == 200;
    }

    /** Returns the body of the response, which must be a success. */
    String call(String method, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = send(method, path);
        if (response.statusCode() != 200) {
            throw new AssertionError(this + " answered " + response + ": " + response.body());
        }
        return response.body();
    }

    private HttpResponse<String> send(String method, String path)
            throws IOException, InterruptedException {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .timeout(Await.TIMEOUT)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Sends SIGTERM and waits for the exit. */
    void stop() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            throw new AssertionError(this + " did not shut down");
        }
    }

    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    boolean hasLogged(String text) throws IOException {
        return Files.readString(log).contains(text);
    }

    void printLog() {
        try {
            List<String> lines = Files.readAllLines(log);
            System.out.println("The log of " + this + " ends with:");
            lines.stream().skip(Math.max(0, lines.size() - 150)).forEach(System.out::println);
        } catch (IOException e) {
            System.out.println("Cannot read " + log + ": " + e);
        }
    }

    @Override
    public String toString() {
        return node + " (" + release + ")";
    }
}
