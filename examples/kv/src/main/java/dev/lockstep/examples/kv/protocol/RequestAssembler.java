package dev.lockstep.examples.kv.protocol;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.model.Payload;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the arguments of one request at a time, within the size and memory limits. The bytes of
 * a refused request are discarded as they arrive, so the connection stays usable.
 */
final class RequestAssembler {
    private static final byte[] NO_WORD = {};

    private final int maxRequestBytes;
    private final RequestMemory memory;
    private final RequestMemory.Share share;
    private final List<Payload> words = new ArrayList<>();
    private long requestBytes;
    private @Nullable ClientRequest refusal;

    // The size that the client has declared, which includes what is discarded.
    private long declaredBytes;
    private int declaredWords;

    /**
     * Grows to {@link #wordLength} as bytes arrive, so that a client cannot allocate memory just by
     * declaring a length.
     */
    private byte[] word = NO_WORD;

    private int wordBytes;
    private int wordLength;

    RequestAssembler(int maxRequestBytes, RequestMemory memory) {
        this.maxRequestBytes = maxRequestBytes;
        this.memory = memory;
        this.share = memory.new Share();
    }

    void beginWord(int length) {
        declaredBytes += length + Arguments.LOG_OVERHEAD_BYTES;
        declaredWords++;
        // A size limit takes precedence over full memory, because no retry helps against it.
        boolean mayRefuse = !(refusal instanceof ClientRequest.Rejected);
        if (mayRefuse && length > KvStore.MAX_VALUE_BYTES) {
            refuse(KvStore.TOO_LONG);
        } else if (mayRefuse && declaredBytes > maxRequestBytes) {
            refuse(
                    "ERR request exceeds maximum allowed size ("
                            + maxRequestBytes
                            + " bytes); split it into smaller commands");
        }
        wordLength = length;
    }

    /** Consumes the next bytes of the current word. */
    void append(ByteBuf in, int length) {
        if (refusal != null) {
            in.skipBytes(length);
            return;
        }
        if (word.length < wordBytes + length) {
            int grown = Math.max(wordBytes + length, 2 * word.length);
            word = Arrays.copyOf(word, Math.min(grown, wordLength));
        }
        in.readBytes(word, wordBytes, length);
        wordBytes += length;
    }

    void endWord() {
        if (refusal == null) {
            words.add(Payload.wrap(word));
            requestBytes += wordBytes + Arguments.LOG_OVERHEAD_BYTES;
        }
        word = NO_WORD;
        wordBytes = 0;
    }

    /** Returns the request and starts the next one. */
    ClientRequest finish() {
        ClientRequest request =
                switch (refusal) {
                    case null -> new ClientRequest.Command(new Arguments(words));
                    case ClientRequest.Unbuffered dropped ->
                            new ClientRequest.Unbuffered(
                                    dropped.command(),
                                    Arguments.memoryBytes(declaredBytes, declaredWords));
                    default -> refusal;
                };
        refusal = null;
        declaredBytes = 0;
        declaredWords = 0;
        discard();
        return request;
    }

    /** Charges a partial request to the memory budget, and refuses it if the budget is full. */
    void accountForMemory() {
        share.set(Arguments.memoryBytes(requestBytes, words.size()) + wordBytes);
        // Wait for the name: a refused WATCH or MULTI must fail its transaction.
        boolean isNamed = !words.isEmpty() || wordBytes > Arguments.MAX_NAME_BYTES;
        if (isNamed && memory.isFull()) {
            refusal = new ClientRequest.Unbuffered(Arguments.commandOf(words), 0);
            discard();
        }
    }

    /** Releases the bytes received so far. */
    void discard() {
        share.set(0);
        words.clear();
        requestBytes = 0;
        word = NO_WORD;
        wordBytes = 0;
    }

    private void refuse(String error) {
        String command = refusal == null ? Arguments.commandOf(words) : refusal.command();
        refusal = new ClientRequest.Rejected(command, error);
        discard();
    }
}
