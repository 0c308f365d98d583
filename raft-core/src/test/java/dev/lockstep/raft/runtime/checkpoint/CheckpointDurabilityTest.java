package dev.lockstep.raft.runtime.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.Fsyncs;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.MemorySnapshots;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks that a checkpoint's contents are durable before whatever names them. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "directories cannot be synced")
@Isolated
class CheckpointDurabilityTest {
    private static final GroupId GROUP = GroupId.of("g");
    private static final int MIB = 1 << 20;
    private static final SnapshotMeta META =
            new SnapshotMeta(
                    new LogPosition(1, 5),
                    0,
                    new Membership(
                            List.of(new ReplicaId(NodeId.of("n1"), new UUID(1, 1))),
                            List.of(),
                            List.of()),
                    0);

    @TempDir Path root;
    @TempDir Path sender;
    private final MemorySnapshots snapshots = new MemorySnapshots();

    /** Leaves a trace of each snapshot by reference among the file operations. */
    private final SnapshotStore store =
            (SnapshotStore)
                    Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {SnapshotStore.class},
                            (proxy, method, arguments) -> {
                                if (method.getName().equals("write")) {
                                    Files.writeString(root.resolve("reference"), "written");
                                }
                                return method.invoke(snapshots, arguments);
                            });

    private static CapturedCheckpoint capture(Path directory, int largeBytes) throws IOException {
        Path files = Files.createDirectories(directory.resolve(Layout.FILES));
        Files.write(files.resolve("a"), new byte[10]);
        Files.write(Files.createDirectory(files.resolve("b")).resolve("c"), new byte[largeBytes]);
        return new CapturedCheckpoint(
                directory,
                (CheckpointStateMachine)
                        Proxy.newProxyInstance(
                                CheckpointStateMachine.class.getClassLoader(),
                                new Class<?>[] {CheckpointStateMachine.class},
                                (proxy, method, arguments) -> null));
    }

    private static Layout describe(CapturedCheckpoint captured) throws IOException {
        return captured.describe(
                GROUP, META, out -> out.section(SnapshotSection.REPLICATED).write(1));
    }

    /** Returns the file operations, without the random or numeric parts of names. */
    private List<String> steps(ThrowingCallable action) throws Throwable {
        return Fsyncs.during(root, action).stream()
                .map(step -> step.replaceAll("-[-0-9a-f]+", ""))
                .toList();
    }

    @Test
    void checkpointIsDurableBeforeItsNameAndItsNameBeforeItsReference() throws Throwable {
        Layout staged = describe(capture(root.resolve("staged"), 10));
        Checkpoints checkpoints = new Checkpoints(GROUP, store, root);

        assertThat(steps(() -> checkpoints.publish(staged, META, () -> true)))
                .containsExactly(
                        "write staged/record",
                        "sync staged/record",
                        "sync staged",
                        "sync staged",
                        "sync staged/files",
                        "sync staged/files/a",
                        "sync staged/files/b",
                        "sync staged/files/b/c",
                        "sync staged/head",
                        "sync staged/record",
                        "sync .",
                        "sync .",
                        "write reference");
        assertThat(steps(() -> checkpoints.remove(checkpoints.at(META.position()))))
                .as("the deletion of the record, before that of the files")
                .containsExactly("sync snapshot");
    }

    @Test
    void downloadRecordsOnlyProgressThatIsDurable() throws Throwable {
        Layout sent = describe(capture(sender, 5 * MIB));
        byte[] packed;
        try (InputStream in = new PackedStream(sent, 0, () -> {})) {
            packed = in.readAllBytes();
        }
        var receiver = new CheckpointReceiver(GROUP, store, new Checkpoints(GROUP, store, root));

        assertThat(
                        steps(
                                () -> {
                                    for (int at = 0; at < packed.length; at += MIB) {
                                        int bytes = Math.min(MIB, packed.length - at);
                                        receiver.receive(
                                                sent.id, at, Payload.wrap(packed, at, bytes));
                                        if (receiver.needsLocalFiles()) {
                                            receiver.reuse(null);
                                        }
                                        assertThat(receiver.advance(Runnable::run))
                                                .isEqualTo(at + bytes);
                                    }
                                }))
                .containsExactly(
                        "sync .",
                        "sync download",
                        "write download/head",
                        "sync download/head",
                        // The links to reused files.
                        "sync download",
                        "sync download/files",
                        "sync download/head",
                        "sync .",
                        "write download/part",
                        "sync download/part",
                        "sync download/files",
                        // The first 4 MiB of the large file.
                        "write download/part",
                        "sync download/part",
                        "write download/record",
                        "sync download/record",
                        "sync download",
                        "write download/part",
                        "sync download/part",
                        "sync download/files",
                        "sync download/files/b");
    }

    @Test
    @Tag("slow")
    void progressIsNotRecordedAfterAFailedBackgroundSync() throws Throwable {
        LargeDownload download = new LargeDownload();
        Path part =
                FileTrees.walk(root).stream()
                        .filter(path -> path.getFileName().toString().startsWith("part-"))
                        .findAny()
                        .orElseThrow();
        Path moved = Files.move(part, root.resolve("moved"));
        download.background.get(0).run();
        Files.move(moved, part);

        assertThatThrownBy(download::receiveChunk).isInstanceOf(NoSuchFileException.class);
        assertThat(Checkpoints.readRecord(root.resolve(CheckpointReceiver.DOWNLOAD))).isNull();
    }

    @Test
    @Tag("slow")
    void downloadRunsTheSyncThatABusyLoopHasNotStarted() throws Throwable {
        LargeDownload download = new LargeDownload();

        assertThat(steps(download::receiveChunk))
                .containsExactly(
                        "write download/part",
                        "sync download/part",
                        "sync download/part",
                        "write download/record",
                        "sync download/record",
                        "sync download");
        assertThat(steps(download.background.get(0)::run)).isEmpty();
    }

    /** A download that has queued a sync, and records its progress with the next chunk. */
    private final class LargeDownload {
        final List<Runnable> background = new ArrayList<>();
        private final CheckpointReceiver receiver =
                new CheckpointReceiver(GROUP, store, new Checkpoints(GROUP, store, root));
        private final Layout sent;
        private long offset;

        LargeDownload() throws IOException {
            CapturedCheckpoint captured = capture(sender, 0);
            try (var sparse = new RandomAccessFile(sender.resolve("files/b/c").toFile(), "rw")) {
                sparse.setLength(160 * MIB);
            }
            sent = describe(captured);
            for (int i = 0; i < 5; i++) {
                receiveChunk();
            }
            assertThat(background).hasSize(1);
        }

        void receiveChunk() throws IOException {
            try (InputStream in = new PackedStream(sent, offset, () -> {})) {
                receiver.receive(sent.id, offset, Payload.wrap(in.readNBytes(MIB)));
            }
            if (receiver.needsLocalFiles()) {
                receiver.reuse(null);
            }
            offset = receiver.advance(background::add);
        }
    }
}
