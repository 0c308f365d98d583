package dev.lockstep.checks.platforms;

import dev.lockstep.examples.kv.demo.FreePorts;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Main;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Runs the main operations on real files and sockets, and exits with 0 if all work. It uses no test
 * framework, so that any JDK can run it; see {@code docs/reference/environments.md}.
 */
public final class Tour {
    /** Generous, because an emulated JVM on a busy machine is very slow. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final List<String> AWKWARD_GROUPS = List.of("eu", "EU", "nul", "com1.x", "end.");

    private final Path root;
    private final List<String> peers = new ArrayList<>();
    private final Map<String, RaftHost> hosts = new HashMap<>();
    private long written;
    private long countInBackup;

    private Tour(Path root) {
        this.root = root;
    }

    private interface Step {
        void run() throws Exception;
    }

    /** Counts commands. */
    private static final class Counter implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = count;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    public static void main(String[] arguments) throws IOException {
        System.out.printf(
                "%s on %s, Java %s%n",
                System.getProperty("os.name"), System.getProperty("os.arch"), Runtime.version());
        Tour tour = new Tour(Files.createTempDirectory("lockstep tour"));
        step("three hosts elect a leader, write and read", tour::startCluster);
        step("a command is larger than a log segment", () -> tour.write(768 << 10));
        step("a host that was down catches up from a snapshot", tour::catchUp);
        step("hosts restart in this process and delete old snapshots", tour::restart);
        step("snapshots are taken while the directory is walked", tour::walkDirectory);
        step("a file that another reader holds for a moment is deleted", tour::holdFile);
        step(
                "a backup is saved, and a host restarts while a deleted snapshot is open",
                tour::holdBackup);
        step("the hosts stop without a fault", tour::stopCluster);
        step("the storage tool verifies a directory and restores a backup", tour::restore);
        step("scheduled sets with awkward names expire and restore", tour::awkwardNames);
        step("no file is left open", tour::deleteFiles);
        System.exit(0);
    }

    private static void step(String name, Step step) {
        try {
            step.run();
            System.out.println("ok: " + name);
        } catch (Exception | AssertionError e) {
            System.out.println("FAILED: " + name);
            e.printStackTrace(System.out);
            System.exit(1);
        }
    }

    private void startCluster() throws Exception {
        List<Integer> ports = FreePorts.find(NODES.size());
        for (int i = 0; i < NODES.size(); i++) {
            peers.add(NODES.get(i) + "=127.0.0.1:" + ports.get(i));
        }
        for (String node : NODES) {
            start(node);
        }
        write(10);
        checkCounts();
    }

    private void catchUp() throws Exception {
        stop("n3");
        for (int i = 0; i < 12; i++) { // fills several segments, which are then recycled
            write(256 << 10);
            if (i % 4 == 3) {
                checkCounts();
                await(group("n1").snapshot());
                await(group("n2").snapshot());
            }
        }
        start("n3");
        checkCounts();
        check(group("n3").status().snapshot() > 0, "n3 has received no snapshot");
    }

    private void restart() throws Exception {
        stopCluster();
        for (String node : NODES) {
            start(node);
        }
        checkCounts();
        replaceSnapshots();
    }

    private void walkDirectory() throws Exception {
        AtomicBoolean walking = new AtomicBoolean(true);
        CompletableFuture<Void> walker =
                CompletableFuture.runAsync(
                        () -> {
                            while (walking.get()) {
                                walkOnce();
                            }
                        },
                        task -> new Thread(task).start());
        replaceSnapshots();
        walking.set(false);
        await(walker);
    }

    private void walkOnce() {
        try (Stream<Path> files = Files.walk(root.resolve("n1"))) {
            check(files.count() > 1, "the data directory is empty");
        } catch (IOException | UncheckedIOException e) {
            // A file was deleted during the walk.
        }
    }

    /** On Windows a {@link FileInputStream}, like most programs, blocks renaming and deletion. */
    private void holdFile() throws Exception {
        Path newest = snapshots().stream().max(Comparator.naturalOrder()).orElseThrow();
        InputStream reader = new FileInputStream(newest.toFile());
        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> close(reader));
        replaceSnapshots();
    }

    private void holdBackup() throws Exception {
        try (Backup backup = await(group("n1").backup())) {
            backup.saveTo(root.resolve("counter.backup"), true);
        }
        countInBackup = written;
        write(10);
        await(group("n1").snapshot());
        List<Path> before = snapshots();
        try (InputStream reader =
                Files.newInputStream(
                        before.stream().max(Comparator.naturalOrder()).orElseThrow())) {
            replaceSnapshots();
            stop("n1");
            start("n1");
            checkCounts();
            check(reader.readAllBytes().length > 0, "the deleted snapshot is unreadable");
        }
    }

    private void stopCluster() throws IOException {
        for (String node : NODES) {
            stop(node);
        }
    }

    private void restore() throws Exception {
        tool("verify", root.resolve("n2").toString());
        checkRestore(root.resolve("counter.backup"), List.of("counter"), countInBackup);
    }

    private void awkwardNames() throws Exception {
        ScheduledBackups backups =
                ScheduledBackups.to(Files.createDirectory(root.resolve("sets")))
                        .interval(Duration.ofMillis(500))
                        .keep(1)
                        .build();
        Path data = root.resolve("awkward");
        try (RaftHost host = alone("aux.test", "n.", data).start()) {
            for (String name : AWKWARD_GROUPS) {
                await(host.open(name, new Counter()).propose(Payload.of(1)));
            }
        }
        try (RaftHost host = alone("aux.test", "n.", data).extension(backups).start()) {
            AWKWARD_GROUPS.forEach(name -> host.open(name, new Counter()));
            for (int round = 0; round < 2; round++) {
                waitUntil("a set is written", () -> backups.status().lastGoodSet() != null);
                Path set = Objects.requireNonNull(backups.status().lastGoodSet());
                waitUntil(set + " expires", () -> Files.notExists(set));
            }
        }
        Path set;
        try (Stream<Path> sets = Files.list(backups.status().lastGoodSet().getParent())) {
            set =
                    sets.filter(path -> path.toString().endsWith("Z"))
                            .max(Comparator.naturalOrder())
                            .orElseThrow();
        }
        check(BackupSet.verify(set).size() == AWKWARD_GROUPS.size(), set + " lacks a group");
        checkRestore(set, AWKWARD_GROUPS, 1);
    }

    /** Windows refuses to rename a directory in which a file is open. */
    private void deleteFiles() throws IOException {
        Path renamed = Files.move(root, root.resolveSibling(root.getFileName() + " done"));
        try (Stream<Path> files = Files.walk(renamed)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private void checkRestore(Path backup, List<String> groups, long count) throws Exception {
        Path data = root.resolve("restored " + backup.getFileName());
        tool(
                "restore",
                backup.toString(),
                "--into=" + data,
                "--cluster=new",
                "--node=n1",
                "--voters=n1",
                "--yes");
        try (RaftHost host = alone("new", "n1", data).start()) {
            for (String name : groups) {
                checkCount(host.open(name, new Counter()), count);
            }
        }
    }

    /** Takes snapshots on n1 until all that it has now are deleted. */
    private void replaceSnapshots() throws Exception {
        List<Path> old = snapshots();
        check(!old.isEmpty(), "n1 has no snapshot");
        waitUntil(
                old + " are deleted",
                () -> {
                    write(10);
                    await(group("n1").snapshot());
                    return snapshots().stream().noneMatch(old::contains);
                });
    }

    private List<Path> snapshots() throws IOException {
        try (Stream<Path> files = Files.list(root.resolve("n1"))) {
            return files.filter(file -> file.getFileName().toString().matches("snap-.*\\.dat"))
                    .toList();
        }
    }

    private void start(String node) throws IOException {
        RaftHost host =
                builder("tour", node, root.resolve(node))
                        .peers(peers.toArray(String[]::new))
                        .start();
        hosts.put(node, host);
        host.open("counter", new Counter());
    }

    private void stop(String node) throws IOException {
        Fault fault = group(node).status().lastFault();
        hosts.remove(node).close();
        // The hosts start in turn, so on a slow machine the first ones rightly warn that they wait.
        check(
                fault == null || fault.code() == Fault.Code.FOUNDING_WAITS,
                node + " had a fault: " + fault);
    }

    private RaftGroup group(String node) {
        return hosts.get(node).group("counter");
    }

    /** Uses a session, so that a change of leader neither loses nor repeats the command. */
    private void write(int bytes) throws Exception {
        try (var session = await(group("n1").openSession())) {
            long count = await(session.propose(Payload.of("x".repeat(bytes)))).asLong();
            check(count == ++written, "write " + written + " was counted as " + count);
        }
    }

    private void checkCounts() throws Exception {
        for (String node : hosts.keySet()) {
            checkCount(group(node), written);
        }
    }

    private static void checkCount(RaftGroup group, long expected) throws Exception {
        await(group.awaitReady());
        long count = await(group.read(Payload.of(0))).asLong();
        check(count == expected, "read " + count + " instead of " + expected);
    }

    private static RaftHost.Builder alone(String cluster, String node, Path data)
            throws IOException {
        return builder(cluster, node, data).peers(node + "=127.0.0.1:" + FreePorts.find(1).get(0));
    }

    private static RaftHost.Builder builder(String cluster, String node, Path data) {
        return RaftHost.builder()
                .cluster(cluster)
                .node(node)
                .storage(FileStorage.in(data).withSegmentBytes(512 << 10))
                .transport(NettyTransport.plaintext())
                .options(
                        RaftOptions.defaults()
                                .with()
                                .keptLogBytes(0)
                                .electionTimeout(Duration.ofSeconds(3))
                                .proposalTimeout(PATIENCE)
                                .build());
    }

    private static void tool(String... arguments) {
        int status = Main.commandLine().execute(arguments);
        check(status == 0, List.of(arguments) + " exited with " + status);
    }

    private static void close(InputStream stream) {
        try {
            stream.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static <T> T await(CompletableFuture<T> future) throws Exception {
        return future.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private static void waitUntil(String what, Callable<Boolean> condition) throws Exception {
        long started = System.nanoTime();
        while (!condition.call()) {
            check(System.nanoTime() - started < PATIENCE.toNanos(), "timed out before " + what);
            Thread.sleep(50);
        }
    }

    private static void check(boolean condition, String failure) {
        if (!condition) {
            throw new AssertionError(failure);
        }
    }
}
