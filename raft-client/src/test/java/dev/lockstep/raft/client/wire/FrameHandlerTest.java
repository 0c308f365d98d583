package dev.lockstep.raft.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FrameHandlerTest {
    private static final Payload X = Payload.of("x");

    private final List<Request> received = new ArrayList<>();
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

    @Test
    void corruptFrameIsNotDelivered() {
        ByteBuf frame = frame(new Request.Propose("g", 1, X));
        frame.setByte(frame.writerIndex() - 1, 'y');
        assertThatThrownBy(() -> channel.writeInbound(frame)).hasMessageContaining("corrupt frame");
        assertThat(received).isEmpty();
    }
}
