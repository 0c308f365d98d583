package dev.lockstep.raft.client.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** Splits a connection into checksummed frames, and batches its writes. Runs on the event loop. */
public abstract class FrameHandler extends ByteToMessageDecoder {
    /** The protocol version. */
    public static final int VERSION = 1;

    /** The largest handshake frame, and the allowance for everything but data in later frames. */
    public static final int HEADROOM_BYTES = 32 << 10;

    /** The most application data in one response. */
    public static final int MAX_RESPONSE_BYTES = 256 << 20;

    private static final int HEADER_BYTES = 8;
    private static final int MIN_BATCH_BYTES = 256;
    private static final int BATCH_BYTES = 64 << 10;

    private final CRC32C crc = new CRC32C();
    private @Nullable Channel channel;
    private @Nullable ByteBuf batch;
    private int nextBatchBytes = MIN_BATCH_BYTES;

    /** Returns the largest frame that the other end may send now. */
    protected abstract int maxFrameBytes();

    /** Handles a frame. The buffer is valid only during the call. */
    protected abstract void received(long id, ByteBuf body) throws IOException;

    /** Reports, after each read, a frame that has not arrived in full. */
    protected void awaiting(int frameBytes, int bufferBytes) {}

    /** Frees the part of the read buffer that holds no unread bytes. */
    protected final void trimReadBuffer() {
        ByteBuf buffer = internalBuffer();
        if (buffer.refCnt() == 1
                && buffer.capacity() > 2 * buffer.readableBytes() + MIN_BATCH_BYTES) {
            buffer.discardReadBytes().capacity(buffer.readableBytes());
        }
    }

    /** Stops or resumes reading from the socket. */
    protected final void readWhileWritable(boolean allowed) {
        if (channel != null) {
            channel.config().setAutoRead(allowed && channel.isWritable());
        }
    }

    /** Reports a change in the size of the buffers that wait for the socket. */
    protected void unsentChanged(int deltaBytes) {}

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        channel = context.channel();
    }

    @Override
    protected final void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
            throws IOException {
        while (channel != null && in.readableBytes() >= HEADER_BYTES) {
            int length = in.getInt(in.readerIndex());
            if (length <= Long.BYTES || length > maxFrameBytes()) {
                throw new IOException(
                        "received an invalid frame length, "
                                + length
                                + "; check the port, and that both ends or neither use TLS");
            }
            if (in.readableBytes() - HEADER_BYTES < length) {
                awaiting(length, in.capacity());
                return;
            }
            int expected = in.skipBytes(Integer.BYTES).readInt();
            if (checksum(in, in.readerIndex(), length) != expected) {
                throw new IOException("received a corrupt frame");
            }
            ByteBuf frame = in.readSlice(length);
            received(frame.readLong(), frame);
        }
        if (channel == null) {
            in.skipBytes(in.readableBytes());
        }
    }

    /** Queues a frame, which is flushed with all others that the current task produces. */
    protected final void write(long id, Body body) {
        if (channel == null) {
            return;
        }
        ByteBuf out = batch;
        if (out == null) {
            channel.eventLoop().execute(this::flush);
            out = channel.alloc().ioBuffer(nextBatchBytes);
            batch = out;
        }
        if (body.dataBytes() > BATCH_BYTES) {
            // Growing on demand would round up to a power of two.
            long needed = out.writerIndex() + body.dataBytes() + MIN_BATCH_BYTES;
            out.capacity(Math.max(out.capacity(), Math.toIntExact(needed)));
        }
        int start = out.writerIndex();
        body.writeTo(out.writeZero(HEADER_BYTES).writeLong(id));
        int length = out.writerIndex() - start - HEADER_BYTES;
        out.setInt(start, length)
                .setInt(start + Integer.BYTES, checksum(out, start + HEADER_BYTES, length));
        if (out.readableBytes() >= BATCH_BYTES) {
            flush();
        }
    }

    private int checksum(ByteBuf buffer, int from, int length) {
        crc.reset();
        crc.update(
                buffer.nioBufferCount() == 1
                        ? buffer.internalNioBuffer(from, length)
                        : buffer.nioBuffer(from, length));
        return (int) crc.getValue();
    }

    private void flush() {
        ByteBuf out = batch;
        Channel target = channel;
        if (out == null || target == null) {
            return;
        }
        batch = null;
        int bytes = out.capacity();
        nextBatchBytes = Math.max(MIN_BATCH_BYTES, Math.min(out.readableBytes(), BATCH_BYTES));
        unsentChanged(bytes);
        var unused =
                target.writeAndFlush(out)
                        .addListener(
                                written -> {
                                    unsentChanged(-bytes);
                                    if (!written.isSuccess()) {
                                        reportLater(target, written.cause());
                                    }
                                });
    }

    /** Uses a later task, so that a write never calls back into its caller. */
    private void reportLater(Channel target, Throwable cause) {
        Runnable report =
                () -> {
                    // A closed channel loses its handlers, and Netty warns of unhandled failures.
                    if (channel != null) {
                        target.pipeline().fireExceptionCaught(cause);
                    }
                };
        target.eventLoop().execute(report);
    }

    /** Flushes and closes the connection. No frame is read or written afterwards. */
    protected final void disconnect() {
        flush();
        Channel closing = channel;
        channel = null;
        if (closing != null) {
            var unused = closing.close();
        }
    }

    /** Returns the other end's verified certificate chain, leaf first. Requires TLS. */
    protected final List<X509Certificate> certificates() throws SSLPeerUnverifiedException {
        SslHandler tls = Objects.requireNonNull(channel).pipeline().get(SslHandler.class);
        return Stream.of(tls.engine().getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
    }
}
