package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Carries connections to a host, frame by frame, and loses those that it is told to. It removes the
 * checksums from the handshake, so that the frames are not wrapped in blocks.
 */
final class FrameLink implements AutoCloseable {
    private final ServerSocket server = RawPeer.listen();
    private final InetSocketAddress target;
    private final Watch watch;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    /** Called by any thread. */
    interface Watch {
        /**
         * @return whether the frame may pass
         */
        boolean passes(NodeId from, List<Frame> frame);
    }

    FrameLink(InetSocketAddress target, Watch watch) throws IOException {
        this.target = target;
        this.watch = watch;
        HalfOpenLink.run(this::acceptAll);
    }

    InetSocketAddress address() {
        return (InetSocketAddress) server.getLocalSocketAddress();
    }

    private void acceptAll() throws IOException {
        while (true) {
            Socket near = server.accept();
            Socket far = new Socket(target.getAddress(), target.getPort());
            sockets.add(near);
            sockets.add(far);
            HalfOpenLink.run(() -> carry(near, far));
            HalfOpenLink.run(
                    () -> {
                        try (near) {
                            DataInputStream in = new DataInputStream(far.getInputStream());
                            near.getOutputStream()
                                    .write(framed(withoutChecksum(in.readNBytes(in.readInt()))));
                            in.transferTo(near.getOutputStream());
                        }
                    });
        }
    }

    private void carry(Socket near, Socket far) throws IOException {
        try (far) {
            DataInputStream in = new DataInputStream(near.getInputStream());
            DataOutputStream out = new DataOutputStream(far.getOutputStream());
            out.write(in.readNBytes(HandshakeFrames.magic().length));
            FrameDecoder decoder = new FrameDecoder(new MessageFormats());
            NodeId from = null;
            while (true) {
                byte[] body = in.readNBytes(in.readInt());
                List<Frame> frame = decoder.decode(body, from);
                if (frame.get(0) instanceof Frame.Hello hello) {
                    from = hello.host().node();
                    body = withoutChecksum(body);
                }
                if (watch.passes(from, frame)) {
                    out.write(framed(body));
                }
            }
        }
    }

    private static byte[] withoutChecksum(byte[] body) throws IOException {
        return Wire.Frame.parseFrom(body).toBuilder().clearChecksum().build().toByteArray();
    }

    private static byte[] framed(byte[] body) {
        return ByteBuffer.allocate(Integer.BYTES + body.length)
                .putInt(body.length)
                .put(body)
                .array();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
