package dev.lockstep.compatibility;

import static java.util.stream.Collectors.joining;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.process.ReservedPort;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Processes of a host program and its clients, each on either version. */
final class MixedCluster implements AutoCloseable {
    private static final long POLL_MILLIS = 100;

    private record Ports(ReservedPort peer, ReservedPort client, ReservedPort admin) {}

    private final Path directory;
    private final String name;
    private final Class<?> hostMain;
    private final List<UnaryOperator<String>> settings = new ArrayList<>();
    private final Map<String, Ports> ports = new LinkedHashMap<>();
    private final Set<String> witnesses = new HashSet<>();
    private final Map<String, Program> hosts = new LinkedHashMap<>();
    private final Map<String, Version> versions = new HashMap<>();
    private final List<Program> programs = new ArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();

    MixedCluster(Path parent, String name, Class<?> hostMain, String... nodes) throws IOException {
        this.directory = Files.createDirectory(parent.resolve(name));
        this.name = name;
        this.hostMain = hostMain;
        Files.writeString(tokenFile(), "compatibility-test-token");
        for (String node : nodes) {
            ports.put(node, new Ports(new ReservedPort(), new ReservedPort(), new ReservedPort()));
        }
    }

    /** Adds a line, which may depend on the node, to the configuration of hosts started later. */
    void configure(UnaryOperator<String> setting) {
        settings.add(setting);
    }

    /** Makes a node run {@code lockstep witness}. */
    void configureWitness(String witness) {
        witnesses.add(witness);
        configure(node -> "witnesses=" + witness);
    }

    Path data(String node) {
        return directory.resolve(node);
    }

    /** Starts hosts, and waits until each has a leader and has caught up. */
    void start(Version version, String... nodes) throws IOException, InterruptedException {
        for (String node : nodes) {
            startWithoutWaiting(version, node);
        }
        for (String node : nodes) {
            awaitReady(node);
        }
    }

    void startWithoutWaiting(Version version, String node) throws IOException {
        Path file = writeConfiguration(node);
        versions.put(node, version);
        hosts.put(
                node,
                witnesses.contains(node)
                        ? launch(version, node, Version.COMMAND, "witness", "--config", file)
                        : launch(version, node, hostMain.getName(), file));
    }

    /** Waits until a started host has a leader and has caught up. */
    void awaitReady(String node) throws InterruptedException {
        if (witnesses.contains(node)) {
            awaitOutput(node, "is running as a witness");
        } else {
            host(node).awaitReply();
        }
        poll(
                () -> node + " is not ready:\n" + host(node).output(),
                () -> get(node, "/ready").statusCode() == 200);
    }

    void kill(String... nodes) {
        for (String node : nodes) {
            hosts.remove(node).close();
        }
    }

    Program client(Version version, Class<?> main) throws IOException {
        return launch(version, "client", main.getName(), name, running(Ports::client));
    }

    /** Starts a client that takes a configuration file, with the running hosts as its seeds. */
    Program configuredClient(Version version, Class<?> main, String role, List<String> keys)
            throws IOException {
        List<String> lines = new ArrayList<>(keys);
        lines.add("cluster=" + name);
        lines.add("client.seeds=" + running(Ports::client));
        Path file = Files.write(directory.resolve(role + ".properties"), lines);
        return launch(version, role, main.getName(), file);
    }

    Program host(String node) {
        return hosts.get(node);
    }

    Version version(String node) {
        return versions.get(node);
    }

    /** Runs the current {@code lockstep} command and requires it to succeed. */
    void lockstep(String... arguments) throws IOException, InterruptedException {
        Program.Result result = lockstep(Version.current(), arguments);
        // A transfer ends after one election timeout, which a stall of the disk can outlast.
        if (result.output().contains("transfer was not confirmed")) {
            result = lockstep(Version.current(), arguments);
        }
        result.requireSuccess();
    }

    /** Runs a version's {@code lockstep} command against the running hosts. */
    Program.Result lockstep(Version version, String... arguments)
            throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(arguments));
        words.add("--endpoints=" + running(Ports::admin));
        words.addAll(List.of("--token-file=" + tokenFile(), "--timeout=60s"));
        return version.lockstep(words);
    }

    /** Restores a backup set as this cluster's only node, and starts it. */
    void restore(Version version, Path set, String node) throws IOException, InterruptedException {
        List<String> words =
                new ArrayList<>(List.of("storage", "restore", set.toString(), "--yes"));
        words.addAll(
                List.of(
                        "--cluster=" + name,
                        "--node=" + node,
                        "--voters=" + node,
                        "--into=" + data(node)));
        version.lockstep(words).requireSuccess();
        start(version, node);
    }

    void awaitOutput(String node, String text) throws InterruptedException {
        Await.until(
                () -> node + " did not log '" + text + "':\n" + host(node).output(),
                () -> host(node).output().contains(text));
    }

    /** Returns the output of every process so far, including the killed ones. */
    Stream<String> outputLines() {
        return programs.stream().flatMap(program -> program.output().lines());
    }

    void awaitInstalledSnapshots(String node, int groups) throws InterruptedException {
        poll(
                () -> node + " did not install a snapshot of each group",
                () -> installations(node).count() == groups);
    }

    /** Returns a line of metrics for each group of which this process has installed a snapshot. */
    private Stream<String> installations(String node) throws InterruptedException {
        return get(node, "/metrics")
                .body()
                .lines()
                .filter(line -> line.contains("event=\"installed\""))
                .filter(line -> !line.endsWith(" 0.0"));
    }

    /** Waits for a condition that sends requests, which would slow a starting host if frequent. */
    static void poll(Supplier<String> missing, Await.Condition condition)
            throws InterruptedException {
        Await.until(
                missing,
                () -> {
                    boolean holds = condition.holds();
                    Thread.sleep(holds ? 0 : POLL_MILLIS);
                    return holds;
                });
    }

    /** Takes a snapshot of every group on every running host, which also compacts the log. */
    void snapshot() throws IOException, InterruptedException {
        for (String node : hosts.keySet()) {
            lockstep("snapshot", "--all-groups", "--node", node);
        }
    }

    HttpResponse<String> get(String node, String path) throws InterruptedException {
        URI uri = URI.create("http://" + address(ports.get(node).admin()) + path);
        try {
            return http.send(
                    HttpRequest.newBuilder(uri).timeout(Await.DEFAULT_TIMEOUT).build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new AssertionError("GET " + uri + " failed", e);
        }
    }

    private Path writeConfiguration(String node) throws IOException {
        String peers =
                ports.keySet().stream()
                        .map(each -> each + "=" + address(ports.get(each).peer()))
                        .collect(joining(","));
        List<String> lines =
                new ArrayList<>(
                        List.of(
                                "cluster=" + name,
                                "node=" + node,
                                "peers=" + peers,
                                "storage.directory=" + data(node),
                                "storage.segment-bytes=1MiB",
                                "kept-log-bytes=0", // a host that was down must install a snapshot
                                "client-server.listen=" + address(ports.get(node).client()),
                                "admin.listen=" + address(ports.get(node).admin()),
                                "admin.token-file=" + tokenFile()));
        settings.forEach(setting -> lines.add(setting.apply(node)));
        return Files.write(directory.resolve(node + ".properties"), lines);
    }

    private Program launch(Version version, String role, String main, Object... arguments)
            throws IOException {
        Path log = directory.resolve(programs.size() + "-" + role + ".log");
        Program program = version.start(log, main, arguments);
        programs.add(program);
        return program;
    }

    private Path tokenFile() {
        return directory.resolve("token");
    }

    private String running(Function<Ports, ReservedPort> kind) {
        return hosts.keySet().stream()
                .map(node -> address(kind.apply(ports.get(node))))
                .collect(joining(","));
    }

    private static String address(ReservedPort port) {
        return "127.0.0.1:" + port.address().getPort();
    }

    @Override
    public void close() throws IOException {
        programs.forEach(Program::close);
        for (Ports each : ports.values()) {
            each.peer().close();
            each.client().close();
            each.admin().close();
        }
    }
}
