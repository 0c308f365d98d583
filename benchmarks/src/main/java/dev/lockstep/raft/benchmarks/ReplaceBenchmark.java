package dev.lockstep.raft.benchmarks;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;

/**
 * Kills one of three hosts with many quiescent groups, starts an empty one, and times {@code
 * lockstep members replace --all-groups}. It then checks the members and the data of every replica.
 *
 * <p>Arguments: the {@code lockstep} script, a directory, the number of groups (default 2,000), and
 * optionally {@code --same-name} and {@code --interrupt}.
 *
 * <p>Each group has ten commands of 100 bytes and {@code sleep-after=5s}. The killed host is the
 * one that leads most groups. With {@code --same-name} the new host takes the old name; {@code
 * --interrupt} kills the command after a third of the groups and runs it again.
 */
public final class ReplaceBenchmark {
    private static final int BOOTSTRAP_BATCH = 250;
    private static final int VALUES = 10;
    private static final int HEAP_MIB = 512;

    private final String script;
    private final Path directory;
    private final int groups;
    private final List<HostProcess> hosts = new ArrayList<>();
    private final Map<HostProcess, String> endpoints = new HashMap<>();

    private ReplaceBenchmark(String script, Path directory, int groups) {
        this.script = script;
        this.directory = directory;
        this.groups = groups;
    }

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<String> rest = new ArrayList<>(List.of(arguments).subList(1, arguments.length));
        boolean sameName = rest.remove("--same-name");
        boolean interrupt = rest.remove("--interrupt");
        if (rest.isEmpty()
                || rest.size() > 2
                || rest.get(0).startsWith("--")
                || rest.size() == 2 && !rest.get(1).matches("[1-9]\\d{0,5}")) {
            System.err.println("expected DIRECTORY [GROUPS] [--same-name] [--interrupt]");
            System.exit(2);
        }
        Path directory =
                Files.createTempDirectory(Files.createDirectories(Path.of(rest.get(0))), "run-");
        int groups = rest.size() == 2 ? Integer.parseInt(rest.get(1)) : 2_000;
        Runtime.getRuntime().addShutdownHook(new Thread(ReplaceBenchmark::killChildren));
        new ReplaceBenchmark(arguments[0], directory, groups).run(sameName, interrupt);
    }

    private static void killChildren() {
        ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
    }

    private void run(boolean sameName, boolean interrupt) throws IOException, InterruptedException {
        Files.writeString(directory.resolve(ReplaceHost.TOKEN_FILE), UUID.randomUUID().toString());
        List<String> peers = HostProcess.peers(4);
        bootstrap(peers.subList(0, 3));

        long startNanos = System.nanoTime();
        String old = killBusiestLeader();
        String successor = sameName ? old : "n4";
        String founders = nodes();
        Files.move(directory.resolve(old), directory.resolve("lost"));
        HostProcess added = start(successor, sameName ? peers.subList(0, 3) : peers);
        added.response();
        endpoints.put(added, added.ask("url"));
        HostProcess.askAll(List.of(added), "open " + groups + " " + founders);
        print("new host started with every group open: %.1f s", secondsSince(startNanos));

        long commandNanos = System.nanoTime();
        if (interrupt) {
            replace(old, successor, Math.max(1, groups / 3));
        }
        replace(old, successor, Integer.MAX_VALUE);
        print("members replace %s %s: %.1f s", old, successor, secondsSince(commandNanos));
        print("from the kill to the end of the command: %.1f s", secondsSince(startNanos));

        HostProcess.askAll(List.of(added), "write " + VALUES + " " + (VALUES + 1));
        HostProcess.askAll(hosts, "verify " + (VALUES + 1) + " " + nodes());
        print("verified on every host: %,d groups have their data and voters %s", groups, nodes());
    }

    private void bootstrap(List<String> peers) throws IOException {
        long startNanos = System.nanoTime();
        for (int i = 1; i <= peers.size(); i++) {
            start("n" + i, peers);
        }
        for (HostProcess host : hosts) {
            host.response();
            endpoints.put(host, host.ask("url"));
        }
        for (int opened = 0; opened < groups; opened += BOOTSTRAP_BATCH) {
            HostProcess.askAll(
                    hosts, "open " + Math.min(groups, opened + BOOTSTRAP_BATCH) + " " + nodes());
            HostProcess.askAll(hosts, "ready");
        }
        HostProcess.askAll(hosts.subList(0, 1), "write 0 " + VALUES);
        HostProcess.askAll(hosts, "quiescent");
        print("%,d groups opened, written and quiescent: %.1f s", groups, secondsSince(startNanos));
    }

    private HostProcess start(String node, List<String> peers) throws IOException {
        HostProcess host = HostProcess.start(ReplaceHost.class, node, directory, peers, HEAP_MIB);
        hosts.add(host);
        return host;
    }

    private String killBusiestLeader() throws IOException {
        List<Long> led = HostProcess.askAll(hosts, "led");
        long most = led.stream().max(Long::compare).orElseThrow();
        HostProcess killed = hosts.remove(led.indexOf(most));
        killed.jvm().kill();
        print("killed %s, which led %,d groups", killed.node(), most);
        return killed.node();
    }

    /** Runs the command, and kills it once it has reported the given number of groups. */
    private void replace(String old, String successor, int killAfter)
            throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(script, "members", "replace", old, successor, "--all-groups")
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("LOCKSTEPCTL_"));
        environment.put(
                "LOCKSTEPCTL_ENDPOINTS",
                String.join(",", hosts.stream().map(endpoints::get).toList()));
        environment.put(
                "LOCKSTEPCTL_TOKEN_FILE", directory.resolve(ReplaceHost.TOKEN_FILE).toString());
        Process process = builder.start();
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            if (lines.lines().limit(killAfter).count() == killAfter) {
                process.destroyForcibly().waitFor();
                print("killed the command after %,d groups", killAfter);
            } else if (process.waitFor() != 0) {
                throw new IOException("lockstep exited with status " + process.exitValue());
            }
        }
    }

    private String nodes() {
        return String.join(",", hosts.stream().map(HostProcess::node).sorted().toList());
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
