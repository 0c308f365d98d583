package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The device's baseline: sequential writes by one thread to a zero-filled file, each followed by
 * fdatasync.
 */
final class DeviceFloor implements AutoCloseable {
    private static final int FILE_BYTES = 64 << 20;
    private static final int ALIGNMENT = 4096;

    private final FileChannel channel;
    private final ByteBuffer source;
    private long position;

    /**
     * @param direct whether writes bypass the page cache
     * @param bytes the size of each write, a multiple of 512
     */
    DeviceFloor(Path file, boolean direct, int bytes) throws IOException {
        try (FileChannel zeros =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            ByteBuffer chunk = ByteBuffer.allocateDirect(1 << 20);
            for (long at = 0; at < FILE_BYTES; at += chunk.capacity()) {
                zeros.write(chunk.clear(), at);
            }
            zeros.force(true);
        }
        channel =
                direct
                        ? FileChannel.open(file, StandardOpenOption.WRITE, direct())
                        : FileChannel.open(file, StandardOpenOption.WRITE);
        source = ByteBuffer.allocateDirect(bytes + ALIGNMENT).alignedSlice(ALIGNMENT).limit(bytes);
        for (int i = 0; i < bytes; i++) {
            source.put(i, (byte) (i * 31));
        }
    }

    /** Uses reflection, because newer compilers warn about this internal API. */
    private static OpenOption direct() throws IOException {
        try {
            return (OpenOption)
                    Class.forName("com.sun.nio.file.ExtendedOpenOption")
                            .getField("DIRECT")
                            .get(null);
        } catch (ReflectiveOperationException e) {
            throw new IOException("this JDK does not support direct I/O", e);
        }
    }

    void write() throws IOException {
        if (position + source.limit() > FILE_BYTES) {
            position = 0;
        }
        source.position(0);
        source.putLong(0, position);
        while (source.hasRemaining()) {
            position += channel.write(source, position);
        }
        channel.force(false);
    }

    /** Reads a whole file sequentially, 1 MiB at a time. */
    static long read(Path file) throws IOException {
        long bytes = 0;
        ByteBuffer chunk = ByteBuffer.allocateDirect(1 << 20);
        try (FileChannel in = FileChannel.open(file, StandardOpenOption.READ)) {
            for (int read = in.read(chunk); read >= 0; read = in.read(chunk.clear())) {
                bytes += read;
            }
        }
        return bytes;
    }

    /** Evicts a file from the page cache. */
    static void dropFromCache(Path file) throws IOException, InterruptedException {
        Process dd =
                new ProcessBuilder(
                                "dd",
                                "of=" + file,
                                "oflag=nocache",
                                "conv=notrunc,fdatasync",
                                "count=0",
                                "status=none")
                        .inheritIO()
                        .start();
        if (dd.waitFor() != 0) {
            throw new IOException("dd failed to evict " + file + " from the page cache");
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    static void delete(Path file) throws IOException {
        Files.deleteIfExists(file);
    }
}
