package com.example.plugins;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Keeps each snapshot in a file named {@code GROUPKEY_TERM_INDEX_BYTES_CHECKSUM.snapshot}. */
final class SnapshotFolder implements SnapshotStore {
    private final Path folder;

    SnapshotFolder(Path folder) throws IOException {
        this.folder = create(folder);
        deleteIf(name -> name.endsWith(".writing") || name.endsWith(".download"));
    }

    /** Durably creates a directory, unless it exists. */
    static Path create(Path directory) throws IOException {
        Directories.sync(PrivateFiles.createDirectory(directory).resolve(".."));
        return directory;
    }

    @Override
    public List<SnapshotId> list(GroupId group) throws IOException {
        return Directories.list(folder).stream()
                .map(file -> file.getFileName().toString().split("[_.]", -1))
                .filter(
                        name ->
                                name[0].equals("" + group.key())
                                        && name[name.length - 1].equals("snapshot"))
                .map(
                        name ->
                                new SnapshotId(
                                        new LogPosition(
                                                Long.parseLong(name[1]), Long.parseLong(name[2])),
                                        Long.parseLong(name[3]),
                                        Integer.parseInt(name[4])))
                .sorted(
                        Comparator.comparingLong((SnapshotId id) -> id.position().index())
                                .thenComparingLong(SnapshotId::bytes))
                .toList();
    }

    /** Returns the latest snapshot, unless it is before the given index. */
    @Nullable SnapshotMeta latest(GroupId group, long minIndex) throws IOException {
        SnapshotId id = list(group).stream().reduce((earlier, later) -> later).orElse(null);
        if (id == null || id.position().index() < minIndex) {
            return null;
        }
        try (InputStream in = open(group, id)) {
            return new SnapshotReader(in, "snapshot " + id).meta();
        }
    }

    @Override
    public SnapshotId write(GroupId group, SnapshotMeta meta, Content content) throws IOException {
        Path staged = folder.resolve(group.key() + "_.writing");
        try {
            SnapshotId id;
            try (OutputStream out = Files.newOutputStream(staged)) {
                SnapshotWriter writer = new SnapshotWriter(out, group, meta);
                content.writeTo(writer);
                id = writer.finish();
            }
            sync(staged);
            if (!content.isWanted()) {
                throw new IOException("the snapshot is no longer wanted");
            }
            rename(staged, file(group, id, ".snapshot"));
            return id;
        } finally {
            Files.deleteIfExists(staged);
        }
    }

    @Override
    public void receive(GroupId group, SnapshotId id, long offset, Payload bytes)
            throws IOException {
        Path download = file(group, id, ".download");
        if (offset == 0) {
            abandon(group);
        } else if (Files.size(download) != offset) {
            throw new IOException("the chunk at " + offset + " does not continue " + download);
        }
        Files.write(download, bytes.toByteArray(), CREATE, APPEND);
    }

    /** Verifies in one step, which delays the chunks of other groups if the snapshot is large. */
    @Override
    public SnapshotMeta prove(GroupId group, SnapshotId id) throws IOException {
        Path download = file(group, id, ".download");
        try {
            SnapshotMeta meta;
            try (InputStream in = Files.newInputStream(download)) {
                meta = SnapshotReader.check(in, download.toString(), group, id);
            }
            sync(download);
            rename(download, file(group, id, ".snapshot"));
            return meta;
        } finally {
            Files.deleteIfExists(download);
        }
    }

    @Override
    public void abandon(GroupId group) throws IOException {
        deleteIf(name -> name.startsWith(group.key() + "_") && name.endsWith(".download"));
    }

    @Override
    public InputStream open(GroupId group, SnapshotId id) throws IOException {
        return new FileInputStream(file(group, id, ".snapshot").toFile());
    }

    @Override
    public Payload read(GroupId group, SnapshotId id, long offset, int maxBytes)
            throws IOException {
        try (InputStream in = open(group, id)) {
            in.skipNBytes(offset);
            return Payload.wrap(in.readNBytes(maxBytes));
        }
    }

    @Override
    public void delete(GroupId group, LogPosition position) throws IOException {
        deleteIf(name -> name.startsWith(prefix(group, position)) && name.endsWith(".snapshot"));
    }

    @Override
    public void setAside(GroupId group, LogPosition position) throws IOException {
        for (SnapshotId id : list(group)) {
            if (id.position().equals(position)) {
                rename(file(group, id, ".snapshot"), file(group, id, ".corrupt"));
            }
        }
    }

    void deleteAll(GroupId group) throws IOException {
        deleteIf(name -> name.startsWith(group.key() + "_"));
        Directories.sync(folder);
    }

    private void deleteIf(Predicate<String> isChosen) throws IOException {
        for (Path file : Directories.list(folder)) {
            if (isChosen.test(file.getFileName().toString())) {
                Files.deleteIfExists(file);
            }
        }
    }

    private Path file(GroupId group, SnapshotId id, String suffix) {
        return folder.resolve(
                prefix(group, id.position()) + id.bytes() + "_" + id.checksum() + suffix);
    }

    private static String prefix(GroupId group, LogPosition position) {
        return group.key() + "_" + position.term() + "_" + position.index() + "_";
    }

    private static void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            channel.force(true);
        }
    }

    private void rename(Path from, Path to) throws IOException {
        Files.move(from, to, ATOMIC_MOVE);
        Directories.sync(folder);
    }
}
