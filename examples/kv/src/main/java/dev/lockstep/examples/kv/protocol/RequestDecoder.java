package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.model.Payload;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.timeout.IdleStateEvent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes {@link ClientRequest}s: arrays of bulk strings, and inline commands. Disconnects a client
 * that does not complete its request in time.
 *
 * <p>Netty's Redis decoder is not used, because it sends seven messages through the pipeline for
 * one SET and refuses an inline command that ends with a bare LF.
 */
public final class RequestDecoder extends ByteToMessageDecoder {
    /** Small, because a partial line is buffered outside the memory budget. */
    private static final int MAX_LINE_BYTES = 4 * 1024;

    // The same limits as in Redis.
    private static final int MAX_WORDS = 1024 * 1024;
    private static final int MAX_BULK_BYTES = 512 * 1024 * 1024;

    private static final int NO_LENGTH = Integer.MIN_VALUE;
    private static final int CRLF = ('\r' << 8) | '\n';

    /**
     * Any web page can make a browser POST to this port, and the body would be run as inline
     * commands. As in Redis, these tokens identify such a request before its body.
     */
    private static final Set<String> HTTP_WORDS = Set.of("post", "host:");

    private static final Logger log = LoggerFactory.getLogger(RequestDecoder.class);

    private final RequestAssembler request;
    private int missingWords;

    /** The bytes left of the current bulk string, or {@link #NO_LENGTH} before its header. */
    private int missingBytes = NO_LENGTH;

    /** Whether the current request was already incomplete at an earlier idle event. */
    private boolean late;

    private boolean broken;

    public RequestDecoder(int maxRequestBytes, RequestMemory memory) {
        this.request = new RequestAssembler(maxRequestBytes, memory);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        request.accountForMemory();
        super.channelReadComplete(context);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
        broken = true;
        request.discard();
        super.channelInactive(context);
    }

    /** Disconnects a client with a stalled request, unless the server itself has paused reading. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failed close needs no handling
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
        if (event instanceof IdleStateEvent
                && missingWords > 0
                && context.channel().config().isAutoRead()) {
            if (late) {
                log.info(
                        "Disconnecting {}: timed out waiting for the rest of its request",
                        context.channel().remoteAddress());
                context.close();
            }
            late = true;
        }
        super.userEventTriggered(context, event);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        try {
            if (!broken && missingWords == 0) {
                readFirstLine(in, out);
            }
            while (!broken && missingWords > 0 && readWord(in)) {
                if (--missingWords == 0) {
                    out.add(request.finish());
                }
            }
        } catch (CommandException malformed) {
            broken = true;
            request.discard();
            out.add(new ClientRequest.ProtocolError("ERR Protocol error: " + malformed.error()));
        }
        if (broken) {
            in.skipBytes(in.readableBytes());
        }
    }

    private void readFirstLine(ByteBuf in, List<Object> out) {
        switch (in.getByte(in.readerIndex())) {
            case '*' -> {
                // Redis does not reply to an array whose length is zero or negative.
                missingWords =
                        Math.max(
                                0,
                                readLength(
                                        in, Long.MIN_VALUE, MAX_WORDS, "invalid multibulk length"));
                late = false;
            }
            case '$', '+', '-', ':' -> throw new CommandException("expected '*'");
            default -> readInline(in, out);
        }
    }

    /** Consumes what has arrived of a bulk string, and returns whether that was its end. */
    private boolean readWord(ByteBuf in) {
        if (missingBytes == NO_LENGTH) {
            if (!in.isReadable()) {
                return false;
            }
            byte marker = in.getByte(in.readerIndex());
            if (marker != '$') {
                throw new CommandException("expected '$', got '" + (char) (marker & 0xff) + "'");
            }
            missingBytes = readLength(in, 0, MAX_BULK_BYTES, "invalid bulk length");
            if (missingBytes == NO_LENGTH) {
                return false;
            }
            request.beginWord(missingBytes);
        }
        int available = Math.min(missingBytes, in.readableBytes());
        request.append(in, available);
        missingBytes -= available;
        if (!in.isReadable(2)) {
            return false;
        }
        require(in.readShort() == CRLF, "expected CRLF after a bulk string");
        missingBytes = NO_LENGTH;
        request.endWord();
        return true;
    }

    /**
     * Consumes a header line, or returns {@link #NO_LENGTH} if it is incomplete. Returns -1 for any
     * negative length.
     */
    private static int readLength(ByteBuf in, long min, int max, String error) {
        int start = in.readerIndex();
        int firstDigit = start + 1;
        int sign = 1;
        long value = 0;
        for (int at = firstDigit; at + 1 < in.writerIndex(); at++) {
            byte next = in.getByte(at);
            if (next >= '0' && next <= '9') {
                int digit = next - '0';
                // As in Redis, only the number 0 begins with a zero.
                require(value != 0 || (at == firstDigit && (digit > 0 || sign > 0)), error);
                require(value >= (Long.MIN_VALUE + digit) / 10, error);
                value = value * 10 + sign * (long) digit;
                require(value >= min && value <= max, error);
            } else if (next == '-' && at == start + 1) {
                sign = -1;
                firstDigit++;
            } else {
                require(at > firstDigit && in.getShort(at) == CRLF, error);
                in.readerIndex(at + 2);
                return (int) Math.max(-1, value);
            }
        }
        require(!in.isReadable() || in.getByte(in.writerIndex() - 1) != '\n', error);
        return NO_LENGTH;
    }

    private static void readInline(ByteBuf in, List<Object> out) {
        int length = in.bytesBefore((byte) '\n');
        if (length < 0) {
            require(in.readableBytes() <= MAX_LINE_BYTES, "too big inline request");
            return;
        }
        String line = in.toString(in.readerIndex(), length, StandardCharsets.ISO_8859_1);
        in.skipBytes(length + 1);
        // Redis never runs such a line either: it is binary data from a client that is out of step.
        require(line.indexOf(0) < 0, "NUL byte in inline request");
        List<Payload> words =
                InlineCommandParser.split(
                        line.endsWith("\r") ? line.substring(0, length - 1) : line);
        if (words == null) {
            throw new CommandException("unbalanced quotes in request");
        }
        if (!words.isEmpty()) {
            require(!HTTP_WORDS.contains(Arguments.commandOf(words)), "this is not an HTTP server");
            out.add(new ClientRequest.Command(new Arguments(words)));
        }
    }

    private static void require(boolean holds, String error) {
        if (!holds) {
            throw new CommandException(error);
        }
    }
}
