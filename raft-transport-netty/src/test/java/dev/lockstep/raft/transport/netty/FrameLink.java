package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Carries connections to a host, frame by frame, and loses those that it is told to. */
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
                            far.getInputStream().transferTo(near.getOutputStream());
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
            byte[] hello = in.readNBytes(in.readInt());
            out.write(framed(hello));
            NodeId from = ((Frame.Hello) decoder.decode(hello, null).get(0)).host().node();
            DataInputStream frames = Blocks.unwrap(in);
            Blocks blocks = new Blocks();
            while (true) {
                byte[] body = frames.readNBytes(frames.readInt());
                if (watch.passes(from, decoder.decode(body, from))) {
                    out.write(blocks.wrap(framed(body)));
                }
            }
        }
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
