package dev.lockstep.examples.kv.protocol;

import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.StringRead;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * The version of the Redis protocol in which a connection receives its replies.
 *
 * <p>The state machine always answers in RESP2, so its results do not depend on the client or on
 * the server's release. The node that holds the connection converts them.
 */
public enum RespVersion {
    RESP2(2),
    RESP3(3);

    private static final Payload RESP2_NIL_ARRAY = Payload.of("*-1\r\n");
    private static final Payload RESP3_NULL = Payload.of("_\r\n");
    private static final Payload MAP_OF_TWO = Payload.of("%2\r\n");

    private final int number;

    RespVersion(int number) {
        this.number = number;
    }

    /**
     * Returns the version that HELLO selects with this number.
     *
     * @throws CommandException if there is none
     */
    public static RespVersion of(long number) {
        for (RespVersion version : values()) {
            if (version.number == number) {
                return version;
            }
        }
        throw new CommandException("NOPROTO unsupported protocol version");
    }

    /** Returns whether the request is HELLO or RESET. Allocates nothing. */
    public static boolean mayBeChangedBy(ClientRequest request) {
        return request instanceof ClientRequest.Command command
                && (isWord(command.args().bytes(0), "hello")
                        || isWord(command.args().bytes(0), "reset"));
    }

    private static boolean isWord(Payload bytes, String lowerCase) {
        boolean same = bytes.size() == lowerCase.length();
        for (int i = 0; same && i < bytes.size(); i++) {
            same = Character.toLowerCase(bytes.byteAt(i) & 0xff) == lowerCase.charAt(i);
        }
        return same;
    }

    public int number() {
        return number;
    }

    public ByteBuffer encode(Reply reply) {
        return this == RESP2 ? reply.encode() : reply.encodeResp3();
    }

    /** Returns the reply to an EXEC whose watched keys have changed. */
    public ByteBuffer nilArray() {
        return (this == RESP2 ? RESP2_NIL_ARRAY : RESP3_NULL).asByteBuffer();
    }

    /**
     * Converts the state machine's reply to an operation. The result is never longer, and is passed
     * on in parts so that values are not copied.
     */
    public void convert(Operation operation, ByteBuffer reply, Consumer<ByteBuffer> out) {
        if (this == RESP2) {
            out.accept(reply);
            return;
        }
        int start = reply.position();
        if (operation instanceof StringRead.LcsMatches && reply.get(start) == '*') {
            out.accept(MAP_OF_TWO.asByteBuffer());
            start = nextLine(reply, start);
        }
        // Replace each null. An array is a header line that its elements follow, so nesting needs
        // no recursion.
        int at = start;
        while (at < reply.limit()) {
            int next = nextLine(reply, at);
            if (reply.get(at) == '$' && reply.get(at + 1) == '-') {
                out.accept(reply.slice(start, at - start));
                out.accept(RESP3_NULL.asByteBuffer());
                start = next;
            } else if (reply.get(at) == '$') {
                next += bulkLength(reply, at) + 2;
            }
            at = next;
        }
        out.accept(reply.position(start));
    }

    private static int nextLine(ByteBuffer reply, int from) {
        int at = from;
        while (reply.get(at) != '\n') {
            at++;
        }
        return at + 1;
    }

    private static int bulkLength(ByteBuffer reply, int header) {
        int length = 0;
        for (int at = header + 1; reply.get(at) != '\r'; at++) {
            length = length * 10 + reply.get(at) - '0';
        }
        return length;
    }
}
