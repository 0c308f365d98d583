package dev.lockstep.raft.benchmarks.services;

import com.google.gson.Gson;
import dev.lockstep.raft.benchmarks.DiskUsage;
import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.process.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The processes of one service on one version. A host's usage adds up over its restarts. */
final class Cluster implements AutoCloseable {
    private static final int POLL_MILLIS = 200;

    /** A host that writes less than this in a second has no flush or compaction running. */
    private static final int QUIET_BYTES = 1 << 20;

    private final Path directory;
    private final String classPath;
    private final String service;
    private final int storeMb;
    private final int seconds;
    private final int firstPort = FreePorts.range(Launch.PORTS);
    private final List<ChildJvm> processes = new ArrayList<>();
    private final Map<Integer, ChildJvm> hosts = new TreeMap<>();
    private final Map<Integer, Usage> running = new TreeMap<>();
    private Usage ended = Usage.NONE;

    Cluster(Path directory, String classPath, String service, int storeMb, int seconds)
            throws IOException {
        this.directory = directory;
        this.classPath = classPath;
        this.service = service;
        this.storeMb = storeMb;
        this.seconds = seconds;
    }

    /** Starts hosts that know this many peers. They may not have caught up on return. */
    void start(int peers, int... nodes) throws IOException, InterruptedException {
        for (int node : nodes) {
            hosts.put(node, launch(ServiceHost.class, node, peers));
        }
        for (int node : nodes) {
            host(node).receiveWithin(String.class, patience());
        }
    }

    /** Starts the client, and waits until it has written the initial state. */
    ChildJvm startClient() throws IOException, InterruptedException {
        ChildJvm client = launch(ServiceClient.class, 0, Launch.INITIAL_HOSTS);
        client.receiveWithin(String.class, patience().multipliedBy(2));
        return client;
    }

    void stop(int node) throws IOException, InterruptedException {
        ended = ended.plus(ask(node, ServiceHost.Request.CLOSE, Usage.class));
        running.remove(node);
        ChildJvm.stopAll(List.of(host(node)));
        hosts.remove(node);
    }

    <T> T ask(int node, ServiceHost.Request request, Class<T> response)
            throws IOException, InterruptedException {
        host(node).checkAlive();
        host(node).send(request);
        return host(node).receiveWithin(response, patience());
    }

    <T> List<T> askAll(ServiceHost.Request request, Class<T> response)
            throws IOException, InterruptedException {
        List<T> responses = new ArrayList<>();
        for (int node : hosts.keySet()) {
            responses.add(ask(node, request, response));
        }
        return responses;
    }

    /** Records each host's usage, fails if one has a problem, and returns those not ready. */
    List<String> poll() throws IOException, InterruptedException {
        List<String> waiting = new ArrayList<>();
        for (int node : hosts.keySet()) {
            var status = ask(node, ServiceHost.Request.STATUS, ServiceHost.Status.class);
            running.put(node, status.usage());
            if (status.problem() != null) {
                throw new IOException(status.problem());
            } else if (!status.ready()) {
                waiting.add(Launch.name(node));
            }
        }
        return waiting;
    }

    void pollUntil(long nanoTime) throws IOException, InterruptedException {
        while (nanoTime - System.nanoTime() > 0) {
            poll();
            TimeUnit.NANOSECONDS.sleep(
                    Math.min(nanoTime - System.nanoTime(), POLL_MILLIS * 1_000_000L));
        }
    }

    void awaitReady() throws IOException, InterruptedException {
        long start = System.nanoTime();
        for (List<String> waiting = poll(); !waiting.isEmpty(); waiting = poll()) {
            checkPatience(start, waiting + " were not ready");
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Takes snapshots and waits for compaction, so that deferred writes count where they arose. */
    void settle() throws IOException, InterruptedException {
        for (int node : hosts.keySet()) {
            ask(node, ServiceHost.Request.SNAPSHOT, Boolean.class);
            awaitReady();
        }
        long start = System.nanoTime();
        long before;
        do {
            checkPatience(start, "idle hosts were still writing");
            before = writtenBytes();
            Thread.sleep(1000);
        } while (writtenBytes() - before >= (long) QUIET_BYTES * hosts.size());
    }

    /** Returns the usage of all hosts, as of the last poll. */
    Usage usage() {
        return running.values().stream().reduce(ended, Usage::plus);
    }

    Usage usageOfNewHost() {
        return running.getOrDefault(Launch.NEW_HOST, Usage.NONE);
    }

    Path data(int node) {
        return directory.resolve(Launch.name(node)).resolve(ServiceHost.DATA);
    }

    /** Sets aside the hosts' logs so far, whose warnings depend on which host started first. */
    void archiveSetupLogs() throws IOException {
        for (int node : hosts.keySet()) {
            Path log = data(node).resolveSibling("output.log");
            Files.copy(log, log.resolveSibling("setup.log"));
            Files.writeString(log, "");
        }
    }

    /** Returns the lines that each process has logged, by its name. */
    Map<String, List<String>> logs() throws IOException {
        Map<String, List<String>> logs = new TreeMap<>();
        for (int node = 0; node <= Launch.NEW_HOST; node++) {
            Path log = data(node).resolveSibling("output.log");
            if (Files.exists(log)) {
                logs.put(
                        Launch.name(node),
                        new String(Files.readAllBytes(log), StandardCharsets.UTF_8)
                                .lines()
                                .toList());
            }
        }
        return logs;
    }

    /** Kills the processes and deletes their data. Their logs stay. */
    @Override
    public void close() throws IOException {
        processes.forEach(ChildJvm::kill);
        for (int node = 0; node <= Launch.NEW_HOST; node++) {
            DiskUsage.delete(data(node));
            DiskUsage.delete(data(node).resolveSibling("tmp"));
        }
    }

    private ChildJvm launch(Class<?> main, int node, int peers) throws IOException {
        Path home = directory.resolve(Launch.name(node));
        List<String> flags = new ArrayList<>(Meter.JVM_FLAGS);
        flags.add("-Djava.io.tmpdir=" + Files.createDirectories(home.resolve("tmp")));
        Launch launch =
                new Launch(service, storeMb, seconds, firstPort, node, peers, usage().heapBytes());
        ChildJvm process = new ChildJvm(home, flags, classPath, main, new Gson().toJson(launch));
        processes.add(process);
        return process;
    }

    private ChildJvm host(int node) {
        return Objects.requireNonNull(hosts.get(node));
    }

    private long writtenBytes() throws IOException, InterruptedException {
        return askAll(ServiceHost.Request.WRITTEN_BYTES, Long.class).stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    private Duration patience() {
        return Duration.ofSeconds(90 + storeMb / 4);
    }

    private void checkPatience(long startNanos, String problem) throws IOException {
        if (System.nanoTime() - startNanos > patience().toNanos()) {
            throw new IOException(problem + " after " + patience().toSeconds() + " s");
        }
    }
}
