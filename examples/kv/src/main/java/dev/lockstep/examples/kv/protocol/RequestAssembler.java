package dev.lockstep.examples.kv.protocol;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.model.Payload;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToMessageDecoder;
import io.netty.handler.codec.redis.ArrayHeaderRedisMessage;
import io.netty.handler.codec.redis.BulkStringHeaderRedisMessage;
import io.netty.handler.codec.redis.BulkStringRedisContent;
import io.netty.handler.codec.redis.FullBulkStringRedisMessage;
import io.netty.handler.codec.redis.InlineCommandRedisMessage;
import io.netty.handler.codec.redis.LastBulkStringRedisContent;
import io.netty.handler.codec.redis.RedisMessage;
import io.netty.handler.timeout.IdleStateEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles requests from the output of Netty's Redis decoder.
 *
 * <p>Netty's aggregators fail the connection on an oversized request. This class discards the
 * request's bytes as they arrive and reports an error, and the connection stays usable.
 *
 * <p>A partial request uses memory only in proportion to the bytes received. A client that does not
 * complete its request in time is disconnected.
 */
public final class RequestAssembler extends MessageToMessageDecoder<RedisMessage> {
    /** The same argument limit as Redis. */
    private static final int MAX_WORDS = 1024 * 1024;

    private static final Logger log = LoggerFactory.getLogger(RequestAssembler.class);
    private static final byte[] NO_WORD = {};

    /**
     * Any web page can make a browser POST to this port, and the body would be run as inline
     * commands. As in Redis, these tokens identify such a request before its body.
     */
    private static final Set<String> HTTP_WORDS = Set.of("post", "host:");

    private final int maxRequestBytes;
    private final RequestMemory memory;
    private final RequestMemory.Share share;
    private final List<Payload> words = new ArrayList<>();
    private long missingWords;
    private long requestBytes;
    private @Nullable String refusal;
    private String refusedCommand = "";

    /**
     * Grows to {@link #wordLength} as bytes arrive, so that a client cannot allocate memory just by
     * declaring a length.
     */
    private byte[] word = NO_WORD;

    private int wordBytes;
    private int wordLength;

    /** Whether the current request was already incomplete at an earlier idle event. */
    private boolean late;

    private boolean broken;

    public RequestAssembler(int maxRequestBytes, RequestMemory memory) {
        this.maxRequestBytes = maxRequestBytes;
        this.memory = memory;
        this.share = memory.new Share();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        boolean holdsSome = missingWords > 0 && refusal == null;
        share.set(holdsSome ? Arguments.memoryBytes(requestBytes, words.size()) + wordBytes : 0);
        // Wait for the name: a refused WATCH or MULTI must fail its transaction.
        boolean isNamed = !words.isEmpty() || wordBytes > Arguments.MAX_NAME_BYTES;
        if (holdsSome && isNamed && memory.isFull()) {
            refuse(RequestMemory.FULL);
        }
        super.channelReadComplete(context);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
        share.set(0);
        super.channelInactive(context);
    }

    /** Disconnects a client with a stalled request, unless the server itself has paused reading. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failed close needs no handling
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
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
        context.fireUserEventTriggered(event);
    }

    @Override
    protected void decode(ChannelHandlerContext context, RedisMessage message, List<Object> out) {
        if (broken) {
            return;
        }
        if (message instanceof FullBulkStringRedisMessage whole) {
            wholeWord(whole, out);
        } else if (message instanceof BulkStringRedisContent part) {
            partOfWord(part.content());
            if (part instanceof LastBulkStringRedisContent) {
                endWord(out);
            }
        } else if (message instanceof BulkStringHeaderRedisMessage header && missingWords > 0) {
            beginWord(header.bulkStringLength());
        } else if (message instanceof ArrayHeaderRedisMessage header && missingWords == 0) {
            begin(header.length(), out);
        } else if (message instanceof InlineCommandRedisMessage line && missingWords == 0) {
            inline(line.content(), out);
        } else {
            protocolError("expected '" + (missingWords > 0 ? '$' : '*') + "'", out);
        }
    }

    private void begin(long count, List<Object> out) {
        if (count > MAX_WORDS) {
            protocolError("invalid multibulk length", out);
        } else if (count > 0) { // Redis does not reply to an empty request
            missingWords = count;
            requestBytes = 0;
            refusal = null;
            late = false;
            words.clear();
        }
    }

    private void beginWord(int length) {
        if (refusal == null && length > KvStore.MAX_VALUE_BYTES) {
            refuse(KvStore.TOO_LONG);
        } else if (refusal == null
                && requestBytes + length + Arguments.LOG_OVERHEAD_BYTES > maxRequestBytes) {
            refuse("ERR request exceeds maximum allowed size (" + maxRequestBytes + " bytes)");
        }
        wordLength = length;
        wordBytes = 0;
    }

    private void refuse(String error) {
        refusal = error;
        refusedCommand = Arguments.commandOf(words);
        share.set(0);
        words.clear();
        word = NO_WORD;
    }

    private void partOfWord(ByteBuf part) {
        if (refusal == null) {
            int length = part.readableBytes();
            if (word.length < wordBytes + length) {
                int grown = Math.max(wordBytes + length, 2 * word.length);
                word = Arrays.copyOf(word, Math.min(grown, wordLength));
            }
            part.getBytes(part.readerIndex(), word, wordBytes, length);
            wordBytes += length;
        }
    }

    private void wholeWord(FullBulkStringRedisMessage whole, List<Object> out) {
        if (whole.isNull() || missingWords == 0) {
            protocolError(whole.isNull() ? "invalid bulk length" : "expected '*'", out);
            return;
        }
        beginWord(whole.content().readableBytes());
        partOfWord(whole.content());
        endWord(out);
    }

    private void endWord(List<Object> out) {
        if (refusal == null) {
            words.add(Payload.wrap(word));
            requestBytes += wordBytes + Arguments.LOG_OVERHEAD_BYTES;
        }
        word = NO_WORD;
        wordBytes = 0;
        missingWords--;
        if (missingWords == 0) {
            out.add(
                    refusal == null
                            ? new ClientRequest.Command(new Arguments(words))
                            : new ClientRequest.Rejected(refusedCommand, refusal));
            words.clear();
        }
    }

    private void inline(String line, List<Object> out) {
        byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
        List<Payload> split =
                InlineCommandParser.split(new String(bytes, StandardCharsets.ISO_8859_1));
        if (split == null) {
            protocolError("unbalanced quotes in request", out);
        } else if (!split.isEmpty()
                && HTTP_WORDS.contains(split.get(0).asString().toLowerCase(Locale.ROOT))) {
            protocolError("this is not an HTTP server", out);
        } else if (!split.isEmpty()) {
            out.add(new ClientRequest.Command(new Arguments(split)));
        }
    }

    private void protocolError(String what, List<Object> out) {
        broken = true;
        words.clear();
        out.add(new ClientRequest.ProtocolError("ERR Protocol error: " + what));
    }
}
