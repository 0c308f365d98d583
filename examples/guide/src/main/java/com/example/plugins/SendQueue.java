package com.example.plugins;

import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.transport.netty.WireFrames;
import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.Stream;

/**
 * The frames that wait for one connection, with a limit for each lane. They are lost with the
 * connection, so that none is sent twice.
 */
final class SendQueue {
    private static final int LANE_BYTES = 4 << 20;
    private static final long KEEPALIVE_MILLIS = 500;

    private final WireFrames frames = new WireFrames();
    private final List<ArrayDeque<byte[]>> lanes =
            Stream.of(Lane.values()).map(lane -> new ArrayDeque<byte[]>()).toList();
    private final long[] queuedBytes = new long[lanes.size()];

    @SuppressWarnings("EnumOrdinal") // the lanes are declared in order of urgency
    synchronized boolean offer(Envelope envelope) {
        int lane = Lane.of(envelope.message()).ordinal();
        if (queuedBytes[lane] >= LANE_BYTES
                || frames.size(envelope) > FramedSocket.MAX_FRAME_BYTES) {
            return false;
        }
        byte[] frame = frames.encode(envelope);
        lanes.get(lane).add(frame);
        queuedBytes[lane] += frame.length;
        notifyAll();
        return true;
    }

    /** Returns the most urgent frame or, after a pause, an empty one as a keepalive. */
    @SuppressWarnings("WaitNotInLoop") // a spurious wake-up only causes an early keepalive
    synchronized byte[] take() throws InterruptedException {
        if (lanes.stream().allMatch(ArrayDeque::isEmpty)) {
            wait(KEEPALIVE_MILLIS);
        }
        for (int lane = 0; lane < lanes.size(); lane++) {
            byte[] frame = lanes.get(lane).poll();
            if (frame != null) {
                queuedBytes[lane] -= frame.length;
                return frame;
            }
        }
        return new byte[0];
    }
}
