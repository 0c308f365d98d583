package dev.lockstep.raft.transport.netty.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.format.FieldWriter;
import dev.lockstep.raft.transport.netty.format.FrameInput;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The encoder and the decoder each reuse one array for small frames. */
class FrameReuseTest {
    private static final ReplicaId SENDER = new ReplicaId(Codec.SPEAKER, new UUID(-1, 2));

    private final Codec codec = new Codec();
    private final FrameDecoder decoder = new FrameDecoder(new MessageFormats());
    private final FrameInput input = FrameInput.reusable(FrameEncoder.MAX_SHARED_FRAME_BYTES);
    private final Random random = new Random(1);

    @Test
    void forwardsAroundTheStagingLimitKeepTheirBytes() throws IOException {
        for (int size = FieldWriter.STAGED_BYTES - 120;
                size < FieldWriter.STAGED_BYTES + 20;
                size++) {
            ForwardProposal forward =
                    new ForwardProposal(1, -1, EntryKind.COMMAND, payload(size), -1, 9, 8);
            assertRoundTrip(new Envelope(size, SENDER, forward));
        }
    }

    @Test
    void appendsOfAnyLengthKeepTheirBytes() throws IOException {
        for (int count = 0; count < 200; count++) {
            List<Entry> entries = new ArrayList<>();
            for (int index = 1; index <= count; index++) {
                entries.add(
                        new Entry(1, index, EntryKind.COMMAND, 5, payload(random.nextInt(140))));
            }
            assertRoundTrip(
                    new Envelope(
                            count, SENDER, new AppendEntries(1, LogPosition.ZERO, entries, 0)));
        }
    }

    private void assertRoundTrip(Envelope sent) throws IOException {
        byte[] frame = Codec.body(codec.encode(sent));
        assertThat(Wire.Frame.parseFrom(frame).toByteArray()).isEqualTo(frame);

        System.arraycopy(frame, 0, input.array(), 0, frame.length);
        input.reset(frame.length);
        Frame received = decoder.next(input, Codec.SPEAKER);
        assertThat(input.isAtEnd()).isTrue();
        Arrays.fill(input.array(), (byte) -1); // as the next frame would
        assertThat(received).isEqualTo(new Frame.Data(sent));
    }

    private Payload payload(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return Payload.wrap(bytes);
    }
}
