package dev.lockstep.raft.runtime.checkpoint;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Produces a checkpoint's snapshot from any offset, and verifies each file that it reads whole. */
final class PackedStream extends InputStream {
    private final Layout layout;
    private final Runnable onClose;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final ByteBuffer buffer = ByteBuffer.allocate(Frames.FULL_BYTES);
    private final CRC32C checksum = new CRC32C();
    private final long start;
    private ByteBuffer ready = ByteBuffer.allocate(0);
    private long offset;
    private @Nullable Path path;
    private volatile @Nullable FileChannel channel;

    PackedStream(Layout layout, long offset, Runnable onClose) {
        this.layout = layout;
        this.start = offset;
        this.offset = offset;
        this.onClose = onClose;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int from, int count) throws IOException {
        if (closed.get()) {
            throw new IOException("snapshot " + layout.id + " is closed");
        }
        if (count == 0) {
            return 0;
        }
        if (offset >= layout.id.bytes()) {
            return -1;
        }
        if (!ready.hasRemaining()) {
            try {
                ready = next();
            } catch (NoSuchFileException | EOFException e) {
                throw Frames.corrupt(layout.directory, path + " is missing or truncated");
            }
        }
        int portion = Math.min(count, ready.remaining());
        ready.get(target, from, portion);
        offset += portion;
        return portion;
    }

    private ByteBuffer next() throws IOException {
        if (offset < layout.headBytes()) {
            buffer.clear().limit((int) Math.min(buffer.capacity(), layout.headBytes() - offset));
            FileTrees.readFully(open(layout.directory.resolve(Layout.HEAD)), offset, buffer);
            return buffer.flip();
        }
        if (offset >= layout.tailAt) {
            return rest(Frames.tail(layout.id.bytes(), layout.id.checksum()), layout.tailAt);
        }
        Layout.Extent extent = layout.at(offset);
        CheckpointFile file = extent.file();
        FileChannel contents = open(extent.path());
        if (offset < extent.dataAt()) {
            checksum.reset();
            return rest(CheckpointFile.openingFrame(file.name(), file.bytes()), extent.start());
        }
        if (offset >= extent.dataEnd()) {
            // The frames' checksums are computed from the file, so they prove nothing about it.
            boolean differs =
                    start <= extent.dataAt() && (int) checksum.getValue() != file.checksum();
            if (differs || contents.size() != file.bytes()) {
                throw Frames.corrupt(
                        extent.path(), "it has changed since the checkpoint was taken");
            }
            return rest(file.closingFrame(), extent.dataEnd());
        }
        long within = offset - extent.dataAt();
        Frames.read(contents, within / Frames.FULL_BYTES * Frames.DATA_BYTES, file.bytes(), buffer);
        checksum.update(Frames.data(buffer));
        return buffer.position((int) (within % Frames.FULL_BYTES));
    }

    private ByteBuffer rest(byte[] bytes, long at) {
        return ByteBuffer.wrap(bytes).position((int) (offset - at));
    }

    private FileChannel open(Path file) throws IOException {
        FileChannel current = channel;
        if (current == null || !file.equals(path)) {
            closeFile();
            path = file;
            current = FileChannel.open(file);
            channel = current;
        }
        return current;
    }

    private void closeFile() throws IOException {
        FileChannel current = channel;
        if (current != null) {
            current.close();
        }
    }

    @Override
    public void close() throws IOException {
        try {
            closeFile();
        } finally {
            if (!closed.getAndSet(true)) {
                onClose.run();
            }
        }
    }
}
