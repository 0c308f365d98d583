package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies a directory from a disk with read errors. Unreadable ranges are filled with 0xFF, which a
 * host cannot mistake for unwritten space. They are detected as corruption and affect only the
 * groups with data there.
 */
final class RescueCommand {
    private static final int CHUNK_BYTES = 1 << 20;

    /** The unit of loss: the operating system reads whole pages. */
    private static final int PAGE_BYTES = 4096;

    private static final byte UNREAD = (byte) 255;

    private final Terminal terminal;
    private final Path into;
    private final Opener opener;

    private long unreadBytes;
    private int unopenedFiles;

    /** A file on the failing disk. */
    interface Source extends Closeable {
        /** As {@link FileChannel#read(ByteBuffer, long)}. */
        int read(ByteBuffer into, long position) throws IOException;
    }

    /** Opens files on the failing disk. */
    interface Opener {
        Source open(Path file) throws IOException;
    }

    RescueCommand(Terminal terminal, Path into) {
        this(terminal, into, RescueCommand::open);
    }

    RescueCommand(Terminal terminal, Path into, Opener opener) {
        this.terminal = terminal;
        this.into = into;
        this.opener = opener;
    }

    private static Source open(Path file) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        return new Source() {
            @Override
            public int read(ByteBuffer into, long position) throws IOException {
                return channel.read(into, position);
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    void run(DataDirectory from, boolean yes) throws IOException {
        NewDirectory.check(into);
        HostIdentity unused = from.identity(); // a copy is unusable without the identity
        terminal.print(
                "This will copy %s to %s, skipping unreadable data. Affected groups "
                        + "may lose votes or acknowledged entries. When the host starts from "
                        + "the copy, they report the loss and either reset or repair themselves"
                        + " from other members. Never start a host from %s again. If the disk "
                        + "can still be repaired, do that instead.",
                from.path(), into, from.path());
        for (Path entry : Directories.list(from.path())) {
            if (Files.isDirectory(entry)) {
                terminal.print("%s is a directory and is not copied.", entry);
            }
        }
        if (Files.exists(from.path().resolve("snapshot-volume"))) {
            terminal.print(
                    "The snapshot volume is not copied; if it belongs to %s, the copy takes it over.",
                    from.path());
        }
        terminal.confirm(yes);
        Path unfinished = NewDirectory.createStaging(into);
        Closeable lock = DataDirectory.exclusive(unfinished);
        try (lock) {
            for (Path file : files(from.path())) {
                copy(file, unfinished.resolve(file.getFileName()));
            }
        }
        AuditRecord audit =
                AuditRecord.now("copied " + from.path() + " to " + into + ", except for " + lost());
        NewDirectory.sync(unfinished, audit);
        retire(from.path(), audit);
        NewDirectory.publish(unfinished, into);
        try {
            StorageInspection.passOnSnapshotVolume(from.path(), into);
        } catch (IOException e) {
            terminal.print("The copy has not taken over the snapshot volume: %s", e.getMessage());
        }
        terminal.print(
                "Created %s, except for %s. Run 'verify' to see the effect on each "
                        + "group, then start the host from the copy.",
                into, lost());
    }

    private String lost() {
        return unreadBytes
                + " bytes that could not be read"
                + (unopenedFiles == 0
                        ? ""
                        : " and " + unopenedFiles + " files that could not be opened");
    }

    /**
     * Lists the files to copy. Entries whose type cannot be read are included, because they may be
     * segments. The lock file is skipped: opening and closing it would release the lock.
     */
    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(file -> !Files.isDirectory(file))
                    .filter(file -> !StorageInspection.isLock(file) && !isDisposable(file))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Returns whether a file holds no data that a host needs. A spare file is reused as a segment
     * with only its start rewritten, so filler bytes in it would appear as corruption.
     */
    private static boolean isDisposable(Path file) {
        String name = String.valueOf(file.getFileName());
        return name.endsWith(".spare") || name.endsWith(".tmp");
    }

    /** Retires the source if its disk is still writable, and otherwise warns the operator. */
    private void retire(Path left, AuditRecord audit) {
        try {
            NewDirectory.retire(left, audit);
        } catch (IOException e) {
            terminal.print(
                    "Cannot retire %s (%s). MAKE SURE THAT NO HOST STARTS FROM IT: "
                            + "two hosts with the same identity could vote twice in one term.",
                    left, e.getMessage());
        }
    }

    private void copy(Path file, Path to) throws IOException {
        try (FileChannel out =
                PrivateFiles.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            try (Source in = source(file)) {
                if (in != null) {
                    copy(file, in, out);
                }
            }
            out.force(true);
        }
    }

    /**
     * Returns null if the file cannot be opened. Its copy is then empty, which a host treats as a
     * total loss of that file.
     */
    private @Nullable Source source(Path file) throws IOException {
        try {
            return opener.open(file);
        } catch (IOException e) {
            if (e instanceof AccessDeniedException || NewDirectory.isIdentity(file)) {
                throw e; // a permission error is not data loss, and the identity is essential
            }
            unopenedFiles++;
            terminal.print(
                    "%s: cannot be opened (%s); its copy is empty and its contents are lost",
                    file.getFileName(), e.getMessage());
            return null;
        }
    }

    private void copy(Path file, Source in, FileChannel out) throws IOException {
        long size = Files.size(file);
        long unread = 0;
        for (long at = 0; at < size; at += CHUNK_BYTES) {
            int length = (int) Math.min(CHUNK_BYTES, size - at);
            byte[] bytes = new byte[length];
            if (!read(in, bytes, 0, length, at)) {
                unread += readPages(in, bytes, at);
            }
            write(out, ByteBuffer.wrap(bytes), at);
        }
        if (unread > 0 && NewDirectory.isIdentity(file)) {
            throw new RefusedException(
                    file
                            + " became unreadable during the copy, and no host can start "
                            + "without it. The source directory was not changed. Retry: the "
                            + "read error may be intermittent.");
        }
        if (unread > 0) {
            terminal.print(
                    "%s: %d of %d bytes could not be read", file.getFileName(), unread, size);
        }
        unreadBytes += unread;
    }

    private static long readPages(Source in, byte[] bytes, long at) {
        long unread = 0;
        for (int from = 0; from < bytes.length; from += PAGE_BYTES) {
            int length = Math.min(PAGE_BYTES, bytes.length - from);
            if (!read(in, bytes, from, length, at + from)) {
                Arrays.fill(bytes, from, from + length, UNREAD);
                unread += length;
            }
        }
        return unread;
    }

    /** Reads a range and returns whether all of it was readable. */
    private static boolean read(Source in, byte[] bytes, int from, int length, long at) {
        ByteBuffer target = ByteBuffer.wrap(bytes, from, length);
        try {
            while (target.hasRemaining()) {
                if (in.read(target, at + target.position() - from) < 0) {
                    return false;
                }
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static void write(FileChannel out, ByteBuffer bytes, long at) throws IOException {
        while (bytes.hasRemaining()) {
            int unused = out.write(bytes, at + bytes.position());
        }
    }
}
