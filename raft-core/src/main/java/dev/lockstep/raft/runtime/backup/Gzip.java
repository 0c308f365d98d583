package dev.lockstep.raft.runtime.backup;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** The optional gzip encoding of a whole backup. */
public final class Gzip {
    private static final int BUFFER_BYTES = 1 << 16;

    private Gzip() {}

    /** Returns a buffered stream that decompresses the source if it has the gzip signature. */
    public static InputStream decode(InputStream source) throws IOException {
        InputStream in = new BufferedInputStream(source, BUFFER_BYTES);
        in.mark(2);
        int signature = in.read() | (in.read() << 8);
        in.reset();
        return signature == GZIPInputStream.GZIP_MAGIC
                ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_BYTES), BUFFER_BYTES)
                : in;
    }

    /** Copies a stream, optionally compressing it. Flushes the target and closes neither. */
    public static void copy(InputStream in, OutputStream out, boolean compress) throws IOException {
        if (compress) {
            try (Compressor compressor = new Compressor(out)) {
                in.transferTo(compressor);
                compressor.finish();
            }
        } else {
            in.transferTo(out);
        }
        out.flush();
    }

    /** Writes no trailer on close, so that a failed copy is not a valid gzip file. */
    private static final class Compressor extends GZIPOutputStream {
        Compressor(OutputStream out) throws IOException {
            super(out, BUFFER_BYTES);
        }

        @Override
        public void close() {
            def.end();
        }
    }
}
