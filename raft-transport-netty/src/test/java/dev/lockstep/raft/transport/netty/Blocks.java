package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.transport.netty.codec.BlockEncoder;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Writes the checksummed blocks of one direction of a plaintext connection. */
public final class Blocks {
    private static final int HEADER_BYTES = 3 * Integer.BYTES;

    private final CRC32C crc = new CRC32C();

    /** Returns the next bytes of the connection, wrapped in blocks. */
    public byte[] wrap(byte[] content) {
        int count = content.length / BlockEncoder.MAX_CONTENT_BYTES + 1;
        ByteBuffer blocks = ByteBuffer.allocate(content.length + count * HEADER_BYTES);
        for (int from = 0; count-- > 0; from += BlockEncoder.MAX_CONTENT_BYTES) {
            int length = Math.min(content.length - from, BlockEncoder.MAX_CONTENT_BYTES);
            crc.update(content, from, length);
            blocks.putInt(~length).putInt(length).putInt((int) crc.getValue());
            blocks.put(content, from, length);
        }
        return blocks.array();
    }

    /** Returns the content of a stream of blocks, without verifying it. */
    static DataInputStream unwrap(DataInputStream blocks) {
        return new DataInputStream(new Content(blocks));
    }

    private static final class Content extends InputStream {
        private final DataInputStream blocks;
        private int left;

        Content(DataInputStream blocks) {
            this.blocks = blocks;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            while (left == 0) {
                byte[] header = new byte[HEADER_BYTES];
                try {
                    blocks.readFully(header);
                } catch (EOFException closed) {
                    return -1;
                }
                left = ByteBuffer.wrap(header).getInt(Integer.BYTES);
            }
            int count = blocks.read(target, offset, Math.min(length, left));
            left -= Math.max(count, 0);
            return count;
        }

        @Override
        public int available() throws IOException {
            return blocks.available();
        }
    }
}
