package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Body;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.Socket;
import java.util.zip.CRC32C;

/** Encodes frames as the protocol specifies, independently of the product's frame handler. */
public final class Frames {
    private Frames() {}

    /** Returns a frame whose ID is also its number. */
    public static byte[] frame(long id, Body content) {
        return frame(id, content, Math.toIntExact(id));
    }

    public static byte[] frame(long id, Body content, int frameNumber) {
        ByteBuf body = Unpooled.buffer().writeLong(id);
        content.writeTo(body);
        ByteBuf header = Unpooled.copyInt(body.readableBytes(), crc(body) + frameNumber);
        return ByteBufUtil.getBytes(header.writeBytes(body));
    }

    /** Sends a frame whose ID is also its number. */
    static void send(Socket socket, long id, Body content) throws IOException {
        socket.getOutputStream().write(frame(id, content));
    }

    static int crc(ByteBuf body) {
        CRC32C crc = new CRC32C();
        crc.update(body.nioBuffer());
        return (int) crc.getValue();
    }
}
