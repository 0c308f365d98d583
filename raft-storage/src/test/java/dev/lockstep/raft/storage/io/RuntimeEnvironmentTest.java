package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.wal.OpeningThread;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RuntimeEnvironmentTest {
    @TempDir Path root;

    /** Writes, snapshots and recovers three logs at once, in a JVM of its own. */
    static final class Workload {
        private static final List<ByteBuffer> NETWORK = new ArrayList<>();

        public static void main(String[] args) {
            NETWORK.add(ByteBuffer.allocateDirect(Integer.getInteger("network", 0)));
            IntStream.range(0, 3)
                    .mapToObj(
                            i ->
                                    CompletableFuture.runAsync(
                                            () -> run(Path.of(args[0], "n" + i)),
                                            task -> new Thread(task).start()))
                    .toList()
                    .forEach(CompletableFuture::join);
        }

        private static void run(Path directory) {
            FileStorage storage = FileStorage.in(directory).withSegmentBytes(4 << 20);
            var entries =
                    IntStream.rangeClosed(1, 65)
                            .mapToObj(i -> Samples.entry(1, i, i == 65 ? 11 << 20 : 100_000))
                            .toList();
            try {
                try (LogStore store = storage.open(Samples.CLUSTER, Samples.NODE)) {
                    store.replica(Samples.GROUP);
                    store.append(Samples.term(Samples.GROUP, 1));
                    for (var entry : entries) {
                        store.append(Samples.entries(Samples.GROUP, entry));
                    }
                    store.sync();
                    var meta =
                            new SnapshotMeta(
                                    new LogPosition(1, 1), 0, Samples.founding(true).initial(), 0);
                    store.snapshots()
                            .write(
                                    Samples.GROUP,
                                    meta,
                                    out ->
                                            out.section(SnapshotSection.APPLICATION)
                                                    .write(new byte[11 << 20]));
                }
                try (LogStore store = storage.open(Samples.CLUSTER, Samples.NODE)) {
                    if (!Samples.log(store, Samples.GROUP).equals(entries)
                            || store.snapshots().list(Samples.GROUP).size() != 1) {
                        throw new AssertionError("recovered other data than was written");
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private String runWorkload(int expectedExit, String... flags) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(flags));
        command.addAll(
                List.of("-XX:TieredStopAtLevel=1", Workload.class.getName(), root.toString()));
        Path log = root.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment()
                .put(
                        "CLASSPATH",
                        System.getProperty("java.class.path")
                                + java.io.File.pathSeparator
                                + System.getProperty("jdk.module.path", ""));
        Process process = builder.start();
        try {
            int exit = process.onExit().get(2, TimeUnit.MINUTES).exitValue();
            String output = Files.readString(log);
            assertThat(exit).as(output).isEqualTo(expectedExit);
            return output;
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void threeLogsFitInHalfOfTenMegabytes() throws Exception {
        assertThat(
                        runWorkload(
                                0,
                                "-XX:MaxDirectMemorySize=10M",
                                "-Dnetwork=5242880",
                                "-XX:+DisableExplicitGC"))
                .doesNotContain("exhausted");
    }

    @Test
    void needsNeitherJavaManagementNorJdkUnsupported() throws Exception {
        assertThat(
                        runWorkload(
                                0,
                                "-XX:MaxDirectMemorySize=10M",
                                "--limit-modules=java.base,java.xml"))
                .doesNotContain("exhausted");
    }

    @Test
    void tooSmallALimitFailsWithTheRemedy() throws Exception {
        assertThat(runWorkload(1, "-XX:MaxDirectMemorySize=16k"))
                .contains("cannot start", "Raise -XX:MaxDirectMemorySize")
                .doesNotContain("STORAGE_FAILED");
        assertThat(root.resolve("n0")).doesNotExist();
    }

    @Test
    void limitIsParsedAsTheJvmDoes() {
        String flag = " -XX:MaxDirectMemorySize=";
        assertThat(DirectMemoryLimit.parse(flag + "1g" + flag + "10M", -1)).isEqualTo(10 << 20);
        assertThat(DirectMemoryLimit.parse(flag + "0x10k", -1)).isEqualTo(16 << 10);
        assertThat(DirectMemoryLimit.parse(flag + "4096", -1)).isEqualTo(4096);
        assertThat(DirectMemoryLimit.parse("-Xmx1g", -1)).isEqualTo(-1);
    }

    @Test
    void fullDiskIsRecognizedOnEveryPlatform() {
        for (String text : List.of("Quota exceeded", "Disc quota exceeded", "The disk is full")) {
            assertThat(DiskFullDetector.translate(root, new IOException(text)))
                    .isInstanceOf(DiskFullException.class);
        }
        assertThat(DiskFullDetector.translate(root, new IOException("I/O error")))
                .isNotInstanceOf(DiskFullException.class);
    }

    @Test
    void interruptBeforeOrDuringOpenKeepsTheFlagAndReleasesTheDirectory() throws IOException {
        FileStorage storage = FileStorage.in(root).withSegmentBytes(64 << 10);
        Thread caller = Thread.currentThread();
        caller.interrupt();
        assertThatThrownBy(() -> storage.open(Samples.CLUSTER, Samples.NODE))
                .isInstanceOf(InterruptedIOException.class);
        assertThat(Thread.interrupted()).isTrue();
        Callable<LogStore> interrupting =
                () -> {
                    caller.interrupt();
                    return storage.open(Samples.CLUSTER, Samples.NODE);
                };
        assertThatThrownBy(() -> OpeningThread.open(interrupting))
                .isInstanceOf(InterruptedIOException.class);
        assertThat(Thread.interrupted()).isTrue();
        storage.open(Samples.CLUSTER, Samples.NODE).close();
    }

    private record Starved(Disk disk, AtomicBoolean starved) implements DelegatingDisk {
        @Override
        public Disk.File create(String name) throws IOException {
            if (starved.get()) {
                throw new OutOfMemoryError("Java heap space");
            }
            return disk.create(name);
        }
    }

    @Test
    void runningOutOfMemoryDoesNotBlameTheDisk() throws IOException {
        AtomicBoolean starved = new AtomicBoolean();
        try (LogStore store = Samples.open(new Starved(new CrashDisk(), starved), 1)) {
            store.replica(Samples.GROUP);
            store.append(Samples.term(Samples.GROUP, 1));
            store.sync();
            starved.set(true);
            var large = Samples.entries(Samples.GROUP, Samples.entry(1, 1, 100_000));
            assertThatThrownBy(() -> store.append(large))
                    .hasMessageContaining("Raise -Xmx")
                    .hasMessageNotContaining("the disk");
        }
    }
}
