package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.SnapshotReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Encodes an open snapshot file as a backup, one frame at a time, on the reader's thread. The
 * trailer follows only once the whole snapshot has been verified. One thread may read; any may
 * close.
 */
public final class BackupStream extends InputStream {
    private static final Logger LOG = Loggers.of(BackupStream.class);

    private final BackupHeader header;
    private final SnapshotId id;
    private final InputStream file;
    private final Consumer<Exception> onCorrupt;
    private final FrameBuffer encoded = new FrameBuffer();
    private final BackupWriter writer;
    private @Nullable SnapshotReader reader;
    private ByteBuffer ready = ByteBuffer.allocate(0);
    private boolean finished;
    private volatile boolean closed;

    /** Takes ownership of {@code file}, which holds the snapshot {@code id}. */
    public BackupStream(
            BackupHeader header, SnapshotId id, InputStream file, Consumer<Exception> onCorrupt)
            throws IOException {
        this.header = header;
        this.id = id;
        this.file = file;
        this.onCorrupt = onCorrupt;
        this.writer = new BackupWriter(encoded, header);
    }

    public BackupHeader header() {
        return header;
    }

    /** Returns the total length of this stream. */
    public long bytes() {
        return writer.bytes();
    }

    @Override
    public int read() throws IOException {
        return fill() ? ready.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int from, int count) throws IOException {
        Objects.checkFromIndexSize(from, count, target.length);
        if (count > 0 && !fill()) {
            return -1;
        }
        int portion = Math.min(count, ready.remaining());
        ready.get(target, from, portion);
        return portion;
    }

    private boolean fill() throws IOException {
        if (closed) {
            throw new IOException("the backup is closed; take a new one");
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the backup was interrupted and is incomplete");
        }
        if (!ready.hasRemaining() && !finished) {
            try {
                encodeFrame();
            } catch (StorageException e) {
                close();
                if (e.fault().code() == Fault.Code.SNAPSHOT_CORRUPT) {
                    onCorrupt.accept(e);
                }
                throw e;
            }
            ready = encoded.take();
        }
        return ready.hasRemaining();
    }

    private void encodeFrame() throws IOException {
        if (reader == null) {
            reader =
                    new SnapshotReader(
                            new CopyingStream(), "snapshot " + id + " of group " + header.group());
        }
        if (reader.readOn(1)) {
            reader.finishAs(header.group(), id);
            writer.finish();
            finished = true;
            reader = null; // the caller may keep many finished backups
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            file.close();
        } catch (IOException e) {
            LOG.warn("{}: could not close snapshot {} after a backup", header.group(), id, e);
        }
    }

    /** Hands over its array instead of keeping it. */
    private static final class FrameBuffer extends ByteArrayOutputStream {
        ByteBuffer take() {
            ByteBuffer frame = ByteBuffer.wrap(buf, 0, count);
            buf = new byte[0];
            count = 0;
            return frame;
        }
    }

    /** Passes the bytes that are being verified to the writer. */
    private final class CopyingStream extends InputStream {
        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int from, int count) throws IOException {
            int got = file.read(target, from, count);
            if (got > 0) {
                writer.snapshot().write(target, from, got);
            }
            return got;
        }
    }
}
