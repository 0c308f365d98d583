package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The handshake checksum and the blocks of docs/internals/wire-format.md. */
final class PeerFraming implements Framing {
    private static final int MAGIC_BYTES = 8;
    private static final int CHECKSUM_FIELD = 9;
    private static final int CHECKSUM_FIELD_BYTES = 5;
    private static final int BLOCK_HEADER_BYTES = 12;

    /** The fields {@code Frame.hello}, {@code Hello.host} and {@code Host.node}. */
    private static final List<Integer> NODE_PATH = List.of(1, 3, 2);

    private final CRC32C contents = new CRC32C();
    private final boolean fromDialer;
    private int reads;
    private @Nullable String dialer;

    PeerFraming(boolean fromDialer) {
        this.fromDialer = fromDialer;
    }

    @Override
    public byte[] read(DataInputStream in) throws IOException {
        return reads++ == 0 ? readHandshake(in) : readBlock(in);
    }

    private byte[] readHandshake(DataInputStream in) throws IOException {
        byte[] magic = new byte[fromDialer ? MAGIC_BYTES : 0];
        in.readFully(magic);
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        CRC32C crc = new CRC32C();
        crc.update(frame, 0, frame.length - CHECKSUM_FIELD_BYTES);
        assertThat(UnknownFieldSet.parseFrom(frame).getField(CHECKSUM_FIELD).getFixed32List())
                .as("the checksum of the handshake")
                .containsExactly((int) crc.getValue());
        if (fromDialer) {
            ByteString value = ByteString.copyFrom(frame);
            for (int field : NODE_PATH) {
                value =
                        UnknownFieldSet.parseFrom(value)
                                .getField(field)
                                .getLengthDelimitedList()
                                .get(0);
            }
            dialer = value.toStringUtf8();
        }
        return ByteBuffer.allocate(magic.length + Integer.BYTES + frame.length)
                .put(magic)
                .putInt(frame.length)
                .put(frame)
                .array();
    }

    private byte[] readBlock(DataInputStream in) throws IOException {
        int complement = in.readInt();
        assertThat(complement).as("the start of a block, not of a bare frame").isNegative();
        byte[] block = new byte[BLOCK_HEADER_BYTES + ~complement];
        in.readFully(block, Integer.BYTES, block.length - Integer.BYTES);
        contents.update(block, BLOCK_HEADER_BYTES, ~complement);
        ByteBuffer header = ByteBuffer.wrap(block).putInt(complement);
        assertThat(header.getInt()).as("the length of a block").isEqualTo(~complement);
        assertThat(header.getInt())
                .as("the checksum of a block")
                .isEqualTo((int) contents.getValue());
        return block;
    }

    @Override
    public boolean corrupt(byte[] bytes) {
        if (reads == 1) {
            return false;
        }
        bytes[BLOCK_HEADER_BYTES - 1] ^= 1;
        return true;
    }

    @Override
    public @Nullable String dialer() {
        return dialer;
    }
}
