package dev.lockstep.raft.admin.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/** Sends a body with one write in flight, so that a slow reader slows the producer. */
final class ResponseStream extends OutputStream {
    private static final int CHUNK_BYTES = 64 << 10;

    private final Channel channel;
    private final Duration idleLimit;
    private final ClientTrust trust;

    /** Held back, so that a body that fails at its very end is still visibly short. */
    private final byte[] pending = new byte[CHUNK_BYTES];

    private int size;

    ResponseStream(Channel channel, Duration idleLimit, ClientTrust trust) {
        this.channel = channel;
        this.idleLimit = idleLimit;
        this.trust = trust;
    }

    void send(HttpResponse head, Response.Body body) throws IOException {
        transmit(head);
        body.writeTo(this);
        transmit(new DefaultLastHttpContent(Unpooled.wrappedBuffer(pending, 0, size)));
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int done = 0;
        while (done < length) {
            if (size == pending.length) {
                transmitPending();
            }
            int count = Math.min(length - done, pending.length - size);
            System.arraycopy(bytes, offset + done, pending, size, count);
            size += count;
            done += count;
        }
    }

    private void transmitPending() throws IOException {
        transmit(new DefaultHttpContent(Unpooled.copiedBuffer(pending, 0, size)));
        size = 0;
    }

    private void transmit(HttpObject part) throws IOException {
        if (!trust.holds()) {
            ReferenceCountUtil.release(part);
            throw new IOException(ClientTrust.LOST);
        }
        ChannelFuture written = channel.writeAndFlush(part);
        if (!written.awaitUninterruptibly(idleLimit.toMillis())) {
            throw new IOException("the client stopped reading for " + idleLimit.toMillis() + " ms");
        }
        if (!written.isSuccess()) {
            throw new IOException("the connection closed", written.cause());
        }
    }
}
