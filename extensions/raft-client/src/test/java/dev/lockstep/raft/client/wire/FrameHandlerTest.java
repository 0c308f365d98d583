package dev.lockstep.raft.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FrameHandlerTest {
    private static final Payload X = Payload.of("x");
    private static final Request LARGE =
            new Request.Propose("g", 1, Payload.wrap(new byte[3 * SendQueue.SLICE_BYTES]));

    private final List<Request> received = new ArrayList<>();
    private long unsentBytes;
    private final FrameHandler handler =
            new FrameHandler() {
                @Override
                protected int maxFrameBytes() {
                    return HEADROOM_BYTES;
                }

                @Override
                protected void received(long id, ByteBuf body) {
                    received.add(Request.read(body));
                }

                @Override
                protected void unsentChanged(int deltaBytes) {
                    unsentBytes += deltaBytes;
                }
            };
    private final EmbeddedChannel channel = new EmbeddedChannel(handler);

    private ByteBuf frame(Request request) {
        handler.write(1, request);
        channel.runPendingTasks();
        return channel.readOutbound();
    }

    @Test
    void proposalsArriveWithAndWithoutTheirPlaceInAStream() {
        Request.Proposal plain = new Request.Propose("g", 1, X);
        Request.Proposal once =
                new Request.ProposeOnce("g", new SessionCommand(new SessionId(1, 2), 4, 3, X));
        List<Request> sent = List.of(plain, plain.at(5, -6, 8, 7), once, once.at(5, -6, 8, 7));
        sent.forEach(request -> channel.writeInbound(frame(request)));
        assertThat(received).isEqualTo(sent);
    }

    /** Replaces the socket with one that completes no write by itself. */
    private List<ChannelPromise> stallSocket() {
        List<ChannelPromise> writes = new ArrayList<>();
        channel.pipeline()
                .addFirst(
                        new ChannelOutboundHandlerAdapter() {
                            @Override
                            public void write(
                                    ChannelHandlerContext context,
                                    Object slice,
                                    ChannelPromise promise) {
                                assertThat(((ByteBuf) slice).readableBytes())
                                        .isLessThanOrEqualTo(SendQueue.SLICE_BYTES);
                                ((ByteBuf) slice).release();
                                writes.add(promise);
                            }
                        });
        return writes;
    }

    @Test
    void socketGetsOneSliceAtATime() {
        List<ChannelPromise> writes = stallSocket();
        handler.write(1, LARGE);
        for (int slices = 1; slices <= 4; slices++) {
            assertThat(writes).hasSize(slices);
            assertThat(unsentBytes).isGreaterThan(LARGE.dataBytes());
            writes.get(slices - 1).setSuccess();
        }
        assertThat(unsentBytes).isZero();
    }

    @Test
    void failedWriteReleasesAllChargesAndSendsNothingMore() {
        List<ChannelPromise> writes = stallSocket();
        handler.write(1, LARGE);
        handler.write(2, LARGE);
        writes.get(0).setFailure(new OutOfMemoryError("direct"));
        handler.write(3, LARGE);
        channel.runPendingTasks();
        assertThat(unsentBytes).isZero();
        assertThat(writes).hasSize(1);
        assertThatThrownBy(channel::checkException).hasMessage("direct");
    }

    @Test
    void frameThatCannotBeEncodedFailsTheConnection() {
        handler.write(
                1,
                out -> {
                    throw new OutOfMemoryError("heap");
                });
        handler.write(2, LARGE);
        channel.runPendingTasks();
        assertThat(channel.outboundMessages()).isEmpty();
        assertThat(unsentBytes).isZero();
        assertThatThrownBy(channel::checkException).hasMessage("heap");
    }

    @Test
    void disconnectReleasesWhatTheSocketHasNotTaken() {
        stallSocket();
        handler.write(1, LARGE);
        handler.disconnect();
        assertThat(unsentBytes).isZero();
    }

    @Test
    void partOfAFrameLeavesDirectMemoryAtTheNextRead() {
        Request sent = new Request.Propose("g", 1, Payload.of("x".repeat(1000)));
        ByteBuf frame = frame(sent);
        List<ByteBuf> reads = new ArrayList<>();
        while (frame.isReadable()) {
            ByteBuf read = Unpooled.directBuffer();
            reads.add(read.writeBytes(frame, Math.min(7, frame.readableBytes())));
            channel.writeInbound(read);
            assertThat(reads.size() == 1 || reads.stream().allMatch(each -> each.refCnt() == 0))
                    .isTrue();
        }
        assertThat(received).containsExactly(sent);
    }

    @Test
    void corruptFrameIsNotDelivered() {
        ByteBuf frame = frame(new Request.Propose("g", 1, X));
        frame.setByte(frame.writerIndex() - 1, 'y');
        assertThatThrownBy(() -> channel.writeInbound(frame)).hasMessageContaining("corrupt frame");
        assertThat(received).isEmpty();
    }
}
