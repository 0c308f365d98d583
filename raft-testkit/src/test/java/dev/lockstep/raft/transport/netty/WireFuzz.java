package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.testkit.fuzz.Fuzz;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/** Decodes a frame before and after the handshake. A decoded envelope must survive a round trip. */
public final class WireFuzz {
    private static final NodeId SENDER = NodeId.of("n1");
    private static final long FIXED_BYTES = 64 << 10;

    private WireFuzz() {}

    public static void fuzzerTestOneInput(byte[] input) {
        Fuzz.check(
                input.length,
                FIXED_BYTES,
                () -> new FrameDecoder(new MessageFormats()).decode(input.clone(), null));
        Fuzz.check(
                input.length,
                FIXED_BYTES,
                () -> {
                    WireFrames frames = new WireFrames();
                    Envelope read = frames.decode(input.clone(), SENDER);
                    byte[] written = frames.encode(read);
                    if (!frames.decode(written, SENDER).equals(read)) {
                        throw new AssertionError(read + " changed in a round trip");
                    }
                });
    }

    public static List<byte[]> seeds() {
        WireFrames frames = new WireFrames();
        ReplicaId self = new ReplicaId(SENDER, new UUID(1, 2));
        Entry entry = new Entry(2, 4, EntryKind.COMMAND, 5, Payload.of("command"));
        HostIdentity host = new HostIdentity(new ClusterId("c"), SENDER, new UUID(1, 2), 3, 4);
        byte[] hello =
                HandshakeFrames.encode(
                        new Frame.Hello(
                                1,
                                1,
                                host,
                                NodeId.of("n2"),
                                5,
                                1000,
                                PeerAddress.parse("n1=n1.example.org:7001"),
                                "0.11.0"));
        List<byte[]> seeds = new ArrayList<>();
        seeds.add(
                frames.encode(
                        new Envelope(
                                7,
                                self,
                                new AppendEntries(2, new LogPosition(2, 3), List.of(entry), 3))));
        seeds.add(Arrays.copyOfRange(hello, Integer.BYTES, hello.length));
        // Many small envelopes in one frame, which the error message must not list.
        byte[] small = {4 << 3 | 2, 3, (byte) 0x82, 3, 0};
        byte[] many = new byte[40 * small.length];
        for (int at = 0; at < many.length; at += small.length) {
            System.arraycopy(small, 0, many, at, small.length);
        }
        seeds.add(many);
        // One message of each kind, empty: the fuzzer fills them.
        for (int kind = 4; kind < 40; kind++) {
            byte[] tag =
                    kind < 16
                            ? new byte[] {(byte) (kind << 3 | 2), 0}
                            : new byte[] {
                                (byte) ((kind << 3 | 2) & 0x7f | 0x80), (byte) (kind >> 4), 0
                            };
            byte[] frame = new byte[tag.length + 2];
            frame[0] = 4 << 3 | 2;
            frame[1] = (byte) tag.length;
            System.arraycopy(tag, 0, frame, 2, tag.length);
            seeds.add(frame);
        }
        return seeds;
    }
}
