package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/** A state machine's checkpoint. Closing deletes it, unless it has become a snapshot. */
final class CapturedCheckpoint implements SnapshotSource {
    final Path directory;
    private final CheckpointStateMachine machine;
    private final CRC32C body = new CRC32C();
    private final AtomicLong bodyBytes = new AtomicLong();

    CapturedCheckpoint(Path directory, CheckpointStateMachine machine) {
        this.machine = machine;
        this.directory = directory;
    }

    @Override
    public void writeTo(DataOutputStream out) throws IOException {
        FileSnapshot.of(directory.resolve(Layout.FILES)).writeTo(out);
    }

    /** Returns the progress of computing the checksums. Thread-safe. */
    long readBytes() {
        return bodyBytes.get();
    }

    /** Reads the files once for all checksums, and writes the head. */
    Layout describe(GroupId group, SnapshotMeta meta, SnapshotStore.Content sessions)
            throws IOException {
        Path head = PrivateFiles.createFile(directory.resolve(Layout.HEAD));
        Path files = directory.resolve(Layout.FILES);
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(head))) {
            SnapshotWriter writer = new SnapshotWriter(out, group, meta);
            for (Path path : FileTrees.walk(files)) {
                if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                    String name =
                            files.relativize(path)
                                    .toString()
                                    .replace(path.getFileSystem().getSeparator(), "/");
                    out.write(read(path, name, sessions).manifestFrame());
                    machine.verifyCheckpointFile(path); // while it is in the page cache
                }
            }
            sessions.writeTo(writer);
            writer.finish();
        }
        try (FileChannel channel = FileChannel.open(head, StandardOpenOption.WRITE)) {
            channel.truncate(channel.size() - Frames.TRAILER_BYTES);
        }
        CRC32C ofHead = new CRC32C();
        try (InputStream in = new CheckedInputStream(Files.newInputStream(head), ofHead)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
        int tailBytes = Frames.tail(0, 0).length;
        long bytes = Files.size(head) + readBytes() + tailBytes;
        add(ByteBuffer.wrap(Frames.tail(bytes, 0), 0, tailBytes - Integer.BYTES));
        int checksum =
                Frames.concatenate((int) ofHead.getValue(), (int) body.getValue(), readBytes());
        return new Layout(directory, new SnapshotId(meta.position(), bytes, checksum));
    }

    private CheckpointFile read(Path path, String name, SnapshotStore.Content sessions)
            throws IOException {
        if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(
                    path
                            + " is not a regular file, so no snapshot was taken. A checkpoint may"
                            + " hold only hard links and copies.");
        }
        MessageDigest digest = CheckpointFile.newDigest();
        CRC32C checksum = new CRC32C();
        ByteBuffer frame = ByteBuffer.allocate(Frames.FULL_BYTES);
        try (FileChannel channel = FileChannel.open(path)) {
            long size = channel.size();
            add(ByteBuffer.wrap(CheckpointFile.openingFrame(name, size)));
            for (long at = 0; at < size; at += Frames.DATA_BYTES) {
                if (!sessions.isWanted()) {
                    throw new IOException("cancelled, because the snapshot is no longer needed");
                }
                add(Frames.read(channel, at, size, frame));
                digest.update(Frames.data(frame));
                checksum.update(
                        frame.array(), Frames.DATA_AT, frame.limit() - Frames.OVERHEAD_BYTES);
            }
            CheckpointFile file =
                    new CheckpointFile(
                            name, size, (int) checksum.getValue(), Payload.wrap(digest.digest()));
            add(ByteBuffer.wrap(file.closingFrame()));
            return file;
        }
    }

    private void add(ByteBuffer bytes) {
        bodyBytes.addAndGet(bytes.remaining());
        body.update(bytes);
    }

    @Override
    public void close() {
        FileTrees.delete(directory);
    }
}
