package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** File operations on checkpoint directories. */
final class FileTrees {
    private FileTrees() {}

    /** Lists a directory and its descendants in name order, or nothing if it does not exist. */
    static List<Path> walk(Path directory) throws IOException {
        List<Path> paths = new ArrayList<>();
        if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            paths.add(directory);
        }
        if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : Directories.list(directory)) {
                paths.addAll(walk(entry));
            }
        }
        return paths;
    }

    /** Makes a directory's files and names durable, including its own name. */
    static void sync(Path directory) throws IOException {
        for (Path path : walk(directory)) {
            if (Files.isDirectory(path)) {
                Directories.sync(path);
            } else {
                syncFile(path);
            }
        }
        Directories.sync(directory.resolve(".."));
    }

    static void syncFile(Path file) throws IOException {
        // Only Windows needs write access, which an immutable file may not grant.
        try (FileChannel channel =
                FileChannel.open(
                        file,
                        BusyFiles.WINDOWS ? StandardOpenOption.WRITE : StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Creates a directory and its missing parents durably. */
    static void create(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            create(parent);
            PrivateFiles.createDirectory(directory);
            Directories.sync(parent);
        }
    }

    /** Deletes as much as it can. The next open retries the rest. */
    static void delete(Path directory) {
        if (Files.isSymbolicLink(directory)) {
            boolean unused = directory.toFile().delete();
        } else {
            FileSnapshot.ofOwn(directory).close();
        }
    }

    static void readFully(FileChannel file, long offset, ByteBuffer target) throws IOException {
        long start = offset - target.position();
        while (target.hasRemaining()) {
            if (file.read(target, start + target.position()) < 0) {
                throw new EOFException("a file of the checkpoint is truncated");
            }
        }
    }

    static void write(Path file, long offset, ByteBuffer bytes) throws IOException {
        try (FileChannel channel =
                PrivateFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (long at = offset; bytes.hasRemaining(); ) {
                at += channel.write(bytes, at);
            }
        }
    }
}
