package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The numbered frames of version 2 in docs/internals/client-protocol.md. A client's token serves as
 * its name.
 */
final class ClientFraming implements Framing {
    private static final int HEADER_BYTES = 8;

    /** After the ID, the type and the version. */
    private static final int TOKEN_OFFSET = HEADER_BYTES + 13;

    private final boolean fromDialer;
    private int number = -1;
    private @Nullable String dialer;

    ClientFraming(boolean fromDialer) {
        this.fromDialer = fromDialer;
    }

    @Override
    public byte[] read(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] frame = new byte[HEADER_BYTES + length];
        in.readFully(frame, Integer.BYTES, frame.length - Integer.BYTES);
        ByteBuffer fields = ByteBuffer.wrap(frame).putInt(length);
        assertThat(fields.getInt() - checksum(frame))
                .as("the number of a frame")
                .isEqualTo(++number);
        if (fromDialer && number == 0) {
            dialer =
                    new String(
                            frame,
                            TOKEN_OFFSET + Integer.BYTES,
                            fields.getInt(TOKEN_OFFSET),
                            UTF_8);
        }
        return frame;
    }

    /** Gives the frame the checksum of version 1, which is correct but has no number. */
    @Override
    public boolean corrupt(byte[] bytes) {
        if (number < 2) {
            return false;
        }
        ByteBuffer.wrap(bytes).putInt(Integer.BYTES, checksum(bytes));
        return true;
    }

    private static int checksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, HEADER_BYTES, frame.length - HEADER_BYTES);
        return (int) crc.getValue();
    }

    @Override
    public @Nullable String dialer() {
        return dialer;
    }
}
