package dev.lockstep.examples.kv.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToMessageDecoder;
import java.util.List;

/**
 * Inserts a CR before the bare LF that ends an inline command, because Netty's Redis decoder
 * requires CRLF. Bulk strings pass through unchanged, and nothing is buffered.
 */
public final class LineEndingNormalizer extends MessageToMessageDecoder<ByteBuf> {
    private byte firstOfLine;
    private byte previous = '\n';

    /** The digits of the current line as a number, or -1 after a minus sign. */
    private long length;

    private long bulkBytesLeft;

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        int at = in.readerIndex();
        while (at < in.writerIndex()) {
            if (bulkBytesLeft > 0) {
                int skipped = (int) Math.min(bulkBytesLeft, in.writerIndex() - at);
                bulkBytesLeft -= skipped;
                at += skipped;
            } else {
                if (advance(in.getByte(at))) {
                    out.add(in.readRetainedSlice(at - in.readerIndex()));
                    out.add(Unpooled.wrappedBuffer(new byte[] {'\r'}));
                }
                at++;
            }
        }
        out.add(in.retain());
    }

    /** Consumes a byte outside a bulk string, and returns whether a CR is missing before it. */
    private boolean advance(byte next) {
        if (previous == '\n') {
            firstOfLine = next;
            length = 0;
        }
        boolean bare = next == '\n' && previous != '\r';
        previous = next;
        if (firstOfLine != '$') {
            return bare && firstOfLine != '*';
        }
        if (next == '-' || length < 0) {
            length = -1;
        } else if (next >= '0' && next <= '9') {
            length = Math.min(Integer.MAX_VALUE, length * 10 + next - '0');
        } else if (next == '\n') {
            bulkBytesLeft = length + 2;
        }
        return false;
    }
}
