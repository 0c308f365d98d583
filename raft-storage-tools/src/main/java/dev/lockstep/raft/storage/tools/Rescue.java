package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.HostIdentity;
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
 * Copies a directory away from a disk that doesn't read all of it any more. What isn't read becomes
 * bytes of 255, which no host takes for something that was never written: it is damage, and costs
 * the groups that it touches, and no other.
 */
final class Rescue {
    private static final int CHUNK_BYTES = 1 << 20;

    /** So much is given up at once: the system reads no less. */
    private static final int PAGE_BYTES = 4096;

    private static final byte UNREAD = (byte) 255;

    private final Terminal terminal;
    private final Path into;
    private final Opener opener;

    private long unreadBytes;
    private int unopenedFiles;

    /** A file of the failing disk. */
    interface Source extends Closeable {
        /** As {@link FileChannel#read(ByteBuffer, long)}. */
        int read(ByteBuffer into, long position) throws IOException;
    }

    /** Opens files of the failing disk. */
    interface Opener {
        Source open(Path file) throws IOException;
    }

    Rescue(Terminal terminal, Path into) {
        this(terminal, into, Rescue::open);
    }

    Rescue(Terminal terminal, Path into, Opener opener) {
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

    void run(Directory from, boolean yes) throws IOException {
        NewDirectory.check(into);
        HostIdentity unused = from.identity(); // no host starts from a copy without it
        terminal.say(
                "Copies %s to %s, and leaves out what can't be read. Of groups that this touches votes or entries that"
                        + " were acknowledged may be lost: they say so when the host starts from the copy, and begin anew or ask"
                        + " the other members. No host must start from %s again. While its disk may still be mended, do that instead.",
                from.path(), into, from.path());
        for (Path entry : Directories.list(from.path())) {
            if (Files.isDirectory(entry)) {
                terminal.say("%s is a directory and is not copied.", entry);
            }
        }
        terminal.ask(yes);
        Path unfinished = Files.createDirectory(NewDirectory.unfinished(into));
        for (Path file : files(from.path())) {
            copy(file, unfinished.resolve(file.getFileName()));
        }
        Audit audit = Audit.now("copied " + from.path() + " to " + into + ", but for " + lost());
        NewDirectory.settle(unfinished, audit);
        retire(from.path(), audit);
        NewDirectory.publish(unfinished, into);
        terminal.say(
                "%s is made, but for %s. 'verify' says what that means for each group. Start the host from it.",
                into, lost());
    }

    private String lost() {
        return unreadBytes
                + " bytes that couldn't be read"
                + (unopenedFiles == 0
                        ? ""
                        : " and " + unopenedFiles + " files that couldn't be opened");
    }

    /**
     * All but directories: what can't even be looked at may be a segment. The lock stays, too: to
     * open it would let go of it.
     */
    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(file -> !Files.isDirectory(file))
                    .filter(file -> !StorageInspection.isLock(file) && !isOfNoUse(file))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Whether hosts take nothing from that file. A spare one becomes a segment as it is, but for
     * its beginning: what wasn't read of it would count as damage of that.
     */
    private static boolean isOfNoUse(Path file) {
        String name = String.valueOf(file.getFileName());
        return name.endsWith(".spare") || name.endsWith(".tmp");
    }

    /** The disk may take no writes any more; then nothing but the operator keeps hosts away. */
    private void retire(Path left, Audit audit) {
        try {
            NewDirectory.retire(left, audit);
        } catch (IOException e) {
            terminal.say(
                    "%s can't be marked as left behind (%s). SEE TO IT THAT NO HOST STARTS FROM IT: two with one past would"
                            + " vote twice.",
                    left, e.getMessage());
        }
    }

    private void copy(Path file, Path to) throws IOException {
        try (FileChannel out =
                FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            try (Source in = source(file)) {
                if (in != null) {
                    copy(file, in, out);
                }
            }
            out.force(true);
        }
    }

    /** Null when the disk doesn't open it. A host takes an empty file for the loss of all of it. */
    private @Nullable Source source(Path file) throws IOException {
        try {
            return opener.open(file);
        } catch (IOException e) {
            if (e instanceof AccessDeniedException || NewDirectory.isIdentity(file)) {
                throw e; // the operator may have no right to, and without identity no host starts
            }
            unopenedFiles++;
            terminal.say(
                    "%s: can't be opened (%s), so it is empty in the copy, and all that was in it is lost",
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
            throw new Refused(
                    file
                            + " was read a moment ago and isn't now, and without it no host starts from a copy. Nothing was"
                            + " changed there. Try again: the disk may read it the next time.");
        }
        if (unread > 0) {
            terminal.say("%s: %d of %d bytes couldn't be read", file.getFileName(), unread, size);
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

    /** Whether all of that could be read. */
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
