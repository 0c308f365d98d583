package dev.lockstep.compatibility;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.cli.Main;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.process.ReservedPort;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Processes of {@link CoordinationHost} and {@link CoordinationClient}, each on any version. */
final class CoordinationCluster implements AutoCloseable {
    private record Ports(ReservedPort peer, ReservedPort client, ReservedPort admin) {}

    private final Path directory;
    private final String name;
    private final Class<?> hostMain;
    private final List<UnaryOperator<String>> settings = new ArrayList<>();
    private final Map<String, Ports> ports = new LinkedHashMap<>();
    private final Map<String, Program> hosts = new LinkedHashMap<>();
    private final List<Program> programs = new ArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();

    CoordinationCluster(Path parent, String name, Class<?> hostMain, String... nodes)
            throws IOException {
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

    Path data(String node) {
        return directory.resolve(node);
    }

    /** Starts hosts, and waits until each has a leader and has caught up. */
    void start(Version version, String... nodes) throws IOException, InterruptedException {
        for (String node : nodes) {
            startWithoutWaiting(version, node);
        }
        for (String node : nodes) {
            hosts.get(node).awaitReply();
            Await.until(
                    () -> node + " is not ready", () -> get(node, "/ready").statusCode() == 200);
        }
    }

    void startWithoutWaiting(Version version, String node) throws IOException {
        hosts.put(node, launch(version, node, hostMain, writeConfiguration(node)));
    }

    void kill(String... nodes) {
        for (String node : nodes) {
            hosts.remove(node).close();
        }
    }

    Program client(Version version) throws IOException {
        return client(version, CoordinationClient.class);
    }

    Program client(Version version, Class<?> main) throws IOException {
        return launch(version, "client", main, name, running(Ports::client));
    }

    Program host(String node) {
        return hosts.get(node);
    }

    /** Returns the options with which {@code lockstep} reaches the running hosts. */
    private List<String> endpoints() {
        return List.of("--endpoints=" + running(Ports::admin), "--token-file=" + tokenFile());
    }

    /** Runs this version's {@code lockstep} command and requires it to succeed. */
    void lockstep(String... arguments) {
        List<String> words = new ArrayList<>(endpoints());
        words.add("--timeout=60s");
        words.addAll(List.of(arguments));
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        int exit = Main.run(Map.of(), out, out, words.toArray(String[]::new));
        assertThat(exit).as("%s printed:%n%s", words, text).isZero();
    }

    /** Runs a release's {@code lockstep} command and requires it to succeed. */
    void lockstep(Version version, String... arguments) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(endpoints());
        words.addAll(List.of(arguments));
        version.run(Version.COMMAND, words.toArray());
    }

    /** Restores a backup set as this cluster's only node, and starts it. */
    void restore(Version version, Path set, String node) throws IOException, InterruptedException {
        List<Object> words =
                new ArrayList<>(List.of("restore", "--cluster=" + name, "--node=" + node, "--yes"));
        words.add("--into=" + data(node));
        try (Stream<Path> files = Files.list(set)) {
            files.filter(file -> !file.getFileName().toString().startsWith("."))
                    .forEach(words::add);
        }
        version.storageTool(words.toArray());
        start(version, node);
    }

    void awaitOutput(String node, String text) throws InterruptedException {
        Await.until(
                () -> node + " did not log '" + text + "':\n" + host(node).output(),
                () -> host(node).output().contains(text));
    }

    void awaitInstalledSnapshots(String node, int groups) throws InterruptedException {
        Await.until(
                () -> node + " did not install a snapshot of each group",
                () ->
                        get(node, "/metrics")
                                        .body()
                                        .lines()
                                        .filter(line -> line.contains("event=\"installed\""))
                                        .filter(line -> !line.endsWith(" 0.0"))
                                        .count()
                                == groups);
    }

    /** Takes a snapshot of every group on every running host, which also compacts the log. */
    void snapshot() {
        hosts.keySet().forEach(node -> lockstep("snapshot", "--all-groups", "--node", node));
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

    private Program launch(Version version, String role, Class<?> main, Object... arguments)
            throws IOException {
        Path log = directory.resolve(programs.size() + "-" + role + ".log");
        Program program = new Program(version.command(main.getName(), arguments), log);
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
