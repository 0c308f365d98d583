package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.runtime.files.ProgressRecord;
import dev.lockstep.raft.spi.Directories;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Maps the offsets of a snapshot to a checkpoint's directory. The file {@code head} holds the
 * header, the manifest and the sessions. The rest is a {@code FileSnapshot} of {@code files}, in
 * which each file starts a frame. Immutable.
 */
final class Layout {
    static final String HEAD = "head";
    static final String FILES = "files";

    /** A {@link ProgressRecord}, which holds the snapshot's ID. */
    static final String RECORD = "record";

    final Path directory;
    final SnapshotId id;
    final long tailAt;
    private final TreeMap<Long, Extent> extents = new TreeMap<>();

    /** The offsets of a file's opening frame, its contents, its closing frame and their end. */
    record Extent(
            CheckpointFile file, Path path, long start, long dataAt, long dataEnd, long end) {}

    /** Reads the manifest from a complete head. */
    Layout(Path directory, SnapshotId id) throws IOException {
        this.directory = directory;
        this.id = id;
        long at = Files.size(directory.resolve(HEAD));
        Set<Path> paths = new HashSet<>();
        for (CheckpointFile file : readManifest(directory.resolve(HEAD))) {
            Path path = files().resolve(file.name()).normalize();
            if (!path.startsWith(files())
                    || path.equals(files())
                    || !paths.add(path)
                    || file.bytes() < 0
                    || file.bytes() > id.bytes()) {
                throw Frames.corrupt(
                        directory, "its manifest has the invalid file '" + file.name() + "'");
            }
            long dataAt = at + CheckpointFile.openingFrame(file.name(), file.bytes()).length;
            long dataEnd = dataAt + file.framedBytes();
            Extent extent =
                    new Extent(
                            file, path, at, dataAt, dataEnd, dataEnd + file.closingFrame().length);
            extents.put(at, extent);
            at = extent.end();
        }
        tailAt = at;
        if (tailAt + Frames.tail(0, 0).length != id.bytes()) {
            throw Frames.corrupt(directory, "its manifest does not match snapshot " + id);
        }
    }

    private static List<CheckpointFile> readManifest(Path head) throws IOException {
        List<CheckpointFile> files = new ArrayList<>();
        try (DataInputStream in =
                new DataInputStream(new BufferedInputStream(Files.newInputStream(head)))) {
            in.skipNBytes(Frames.HEADER_SIZE_AT);
            in.skipNBytes((long) in.readInt() - Frames.HEADER_SIZE_AT - Integer.BYTES);
            while (in.read() == Byte.toUnsignedInt(Frames.MANIFEST)) {
                byte[] data = in.readNBytes(Math.max(0, Math.min(in.readInt(), Frames.DATA_BYTES)));
                if (in.readInt()
                        != ByteBuffer.wrap(Frames.of(Frames.MANIFEST, data))
                                .getInt(Frames.DATA_AT + data.length)) {
                    throw Frames.corrupt(head, "its manifest fails its checksum");
                }
                files.add(CheckpointFile.decode(data));
            }
        } catch (EOFException e) {
            throw Frames.corrupt(head, "it is truncated");
        }
        return files;
    }

    Path files() {
        return directory.resolve(FILES);
    }

    long headBytes() {
        return extents.isEmpty() ? tailAt : extents.firstKey();
    }

    Collection<Extent> extents() {
        return extents.values();
    }

    /** Returns the file at an offset between the head and the tail. */
    Extent at(long offset) {
        return Objects.requireNonNull(extents.floorEntry(offset)).getValue();
    }

    /** Records durably that the bytes before an offset are durable. */
    void record(long offset) throws IOException {
        FileTrees.write(
                directory.resolve(RECORD),
                0,
                ProgressRecord.encode(new PartialSnapshot(id, offset)));
        FileTrees.syncFile(directory.resolve(RECORD));
        Directories.sync(directory);
    }
}
