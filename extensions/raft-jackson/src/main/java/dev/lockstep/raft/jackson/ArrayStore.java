package dev.lockstep.raft.jackson;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the contents that arrays had when one snapshot was captured. Nothing tells when {@code
 * apply} modifies an array, so a reference is not enough. The first contents stay on the heap, and
 * the rest go to a temporary file. One thread adds and flushes, and then another reads.
 *
 * <p>Arrays on the heap are limited to 1/32 of it, so that three captures take less than 1/10.
 */
final class ArrayStore implements AutoCloseable {
    /** Also bounds the direct buffer that the JDK keeps for each thread that uses a channel. */
    static final int CHUNK_BYTES = 64 << 10;

    /**
     * Where a snapshot keeps its arrays.
     *
     * @param heapBytes how much it may keep on the heap
     * @param directory the directory of the file for the rest
     */
    record Limits(long heapBytes, Path directory) {
        static Limits ofThisProcess() {
            return new Limits(
                    Runtime.getRuntime().maxMemory() / 32,
                    Path.of(System.getProperty("java.io.tmpdir")));
        }

        Limits heapOnly() {
            return new Limits(Long.MAX_VALUE, directory);
        }
    }

    private final Limits limits;
    private long heapBytes;
    private long fileBytes;
    private @Nullable FileChannel file;
    private ByteBuffer pending = ByteBuffer.allocate(0);

    ArrayStore(Limits limits) {
        this.limits = limits;
    }

    /**
     * Returns a copy of the array, or its offset in the file.
     *
     * @throws UncheckedIOException if the file cannot be written
     */
    Object add(byte[] array) {
        if (array.length <= limits.heapBytes() - heapBytes) {
            heapBytes += array.length;
            return array.clone();
        }
        for (int from = 0; from < array.length; ) {
            if (!pending.hasRemaining()) {
                flush();
                pending = pending.capacity() == 0 ? ByteBuffer.allocate(CHUNK_BYTES) : pending;
            }
            int length = Math.min(pending.remaining(), array.length - from);
            pending.put(array, from, length);
            from += length;
        }
        fileBytes += array.length;
        return fileBytes - array.length;
    }

    /** Completes the file, if there is one. */
    void flush() {
        try {
            for (pending.flip(); pending.hasRemaining(); ) {
                file().write(pending);
            }
            pending.clear();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** On Unix the file loses its name at once, so not even a crash leaves it behind. */
    private FileChannel file() throws IOException {
        if (file == null) {
            Path path = Files.createTempFile(limits.directory(), "lockstep-arrays", null);
            file = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE);
        }
        return file;
    }

    /** Returns a new array with the contents of a result of {@link #add}, or null if too large. */
    byte @Nullable [] load(Object stored, int length) {
        if (length > limits.heapBytes()) {
            return null;
        }
        byte[] copy = new byte[length];
        try {
            int unusedLength = open(stored, length).readNBytes(copy, 0, length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return copy;
    }

    /** Streams the contents of a result of {@link #add}. The stream need not be closed. */
    InputStream open(Object stored, int length) {
        return stored instanceof byte[] copy
                ? new ByteArrayInputStream(copy)
                : new Section((Long) stored, length);
    }

    private final class Section extends InputStream {
        private final long end;
        private long position;

        Section(long offset, int length) {
            this.position = offset;
            this.end = offset + length;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (position == end) {
                return length == 0 ? 0 : -1;
            }
            int wanted = (int) Math.min(Math.min(length, CHUNK_BYTES), end - position);
            int count = file().read(ByteBuffer.wrap(target, offset, wanted), position);
            if (count < 0) {
                throw new EOFException("the temporary file of the snapshot's arrays is truncated");
            }
            position += count;
            return count;
        }
    }

    @Override
    public void close() {
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException ignored) {
            // The file is no longer needed.
        }
    }
}
