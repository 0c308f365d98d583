package dev.lockstep.raft.testkit.wire;

import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.transport.netty.WireFrames;
import java.io.IOException;

/**
 * Encodes and decodes each message with the production codec and checks that it is unchanged. A
 * {@link NextVersion} host adds unknown fields when sending and checks for them when receiving.
 */
public final class WireRoundTrip implements MessageCodec {
    private final WireFrames current = new WireFrames(MemberCapabilities.CURRENT_LEVEL);

    /** Between different versions, hosts write what the older one reads. */
    private final WireFrames oldest = new WireFrames();

    private final Versions versions;

    /** Tracks the wire version of each host. */
    public interface Versions {
        /** Returns whether the host currently runs the later version. */
        boolean isNext(NodeId node);

        /** Records a message between different versions. */
        void crossed(boolean toNext);
    }

    public WireRoundTrip(Versions versions) {
        this.versions = versions;
    }

    @Override
    public Envelope roundTrip(Envelope envelope, NodeId to) {
        NodeId from = envelope.from().node();
        boolean fromNext = versions.isNext(from);
        boolean toNext = versions.isNext(to);
        if (fromNext != toNext) {
            versions.crossed(toNext);
        }
        WireFrames frames = fromNext == toNext ? current : oldest;
        Envelope read;
        try {
            byte[] frame = frames.encode(envelope);
            if (fromNext) {
                frame = NextVersion.extended(frame);
            }
            if (toNext && fromNext != NextVersion.isExtended(frame)) {
                throw new SimulationError(
                        "extension fields do not match the sender's version: " + envelope);
            }
            read = frames.decode(frame, from);
        } catch (IOException | RuntimeException e) {
            throw new SimulationError("wire round trip failed for " + envelope, e);
        }
        if (!read.equals(envelope)) {
            throw new SimulationError(envelope + " was decoded as " + read);
        }
        return read;
    }
}
