package dev.lockstep.raft.transport.netty.codec;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.transport.netty.LeakChecked;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockCodecTest extends LeakChecked {
    private final EmbeddedChannel sender = new EmbeddedChannel(new BlockEncoder());
    private final BlockDecoder decoder = new BlockDecoder();

    private ByteBuf block(byte[] content) {
        sender.writeOutbound(
                sender.alloc().directBuffer().writeByte(7).writeBytes(content).skipBytes(1));
        ByteBuf block = Unpooled.buffer();
        for (ByteBuf part = sender.readOutbound(); part != null; part = sender.readOutbound()) {
            block.writeBytes(part);
            part.release();
        }
        return block;
    }

    private ByteBuf block(String content) {
        return block(content.getBytes(US_ASCII));
    }

    @Test
    void blockHasTheSpecifiedBytes() {
        block("1234");
        // e3069283 is the CRC-32C of "123456789".
        assertThat(ByteBufUtil.hexDump(block("56789")))
                .isEqualTo("fffffffa" + "00000005" + "e3069283" + "3536373839");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 12, 1000, 65_536, 1 << 20})
    void contentSurvivesAnyReadSize(int readBytes) throws ChecksumException {
        Random random = new Random(1);
        ByteBuf sent = Unpooled.buffer();
        ByteBuf wire = Unpooled.buffer();
        for (int size : new int[] {0, 1, 500, 3, 0, 131_072, 9}) {
            byte[] content = new byte[size];
            random.nextBytes(content);
            sent.writeBytes(content);
            wire.writeBytes(block(content));
        }
        ByteBuf received = Unpooled.buffer();
        while (wire.isReadable()) {
            ByteBuf read = wire.readSlice(Math.min(readBytes, wire.readableBytes()));
            while (read.isReadable()) {
                received.writeBytes(decoder.read(read));
            }
        }
        assertThat(received).isEqualTo(sent);
    }

    @Test
    void everyChangedBitIsDetectedWithoutFurtherInput() {
        ByteBuf intact = block("balance=100");
        for (int bit = 0; bit < 8 * intact.readableBytes(); bit++) {
            ByteBuf changed =
                    intact.copy().setByte(bit / 8, intact.getByte(bit / 8) ^ (1 << (bit % 8)));
            assertThatThrownBy(() -> new BlockDecoder().read(changed), "bit %d", bit)
                    .isInstanceOf(ChecksumException.class);
        }
    }

    @Test
    void repeatedBlockIsDetected() throws ChecksumException {
        ByteBuf block = block("add 1");
        assertThat(decoder.read(block.copy()).toString(US_ASCII)).isEqualTo("add 1");
        assertThatThrownBy(() -> decoder.read(block)).isInstanceOf(ChecksumException.class);
    }

    @Test
    void lostBlockIsDetected() {
        block("first");
        ByteBuf second = block("second");
        assertThatThrownBy(() -> decoder.read(second)).isInstanceOf(ChecksumException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 131_073, Integer.MAX_VALUE})
    void lengthOutOfRangeIsRefused(int length) {
        ByteBuf header = Unpooled.copyInt(~length, length, 0);
        assertThatThrownBy(() -> decoder.read(header)).isInstanceOf(ChecksumException.class);
    }

    @Test
    void writeFailsAndReleasesItsContentWithoutMemoryForTheHeader() {
        sender.config()
                .setAllocator(
                        new PooledByteBufAllocator() {
                            @Override
                            public ByteBuf ioBuffer(int capacity) {
                                throw new OutOfMemoryError("no direct memory");
                            }
                        });
        ByteBuf content = Unpooled.copyInt(1);
        assertThat(sender.writeAndFlush(content).cause()).hasMessage("no direct memory");
        assertThat(content.refCnt()).isZero();
        assertThat(sender.outboundMessages()).isEmpty();
    }
}
