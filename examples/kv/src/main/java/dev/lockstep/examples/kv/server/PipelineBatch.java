package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.command.ClientSession;
import dev.lockstep.examples.kv.command.Step;
import dev.lockstep.examples.kv.protocol.ReplyMemory;
import dev.lockstep.examples.kv.protocol.RespVersion;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Transaction;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The requests of one connection that are in flight together, and how many of them have been
 * answered.
 *
 * <p>A deferred step, or one that closes the connection, is always the last in its batch. A step
 * that changes the protocol version is always the first.
 */
final class PipelineBatch {
    private final List<Step> steps = new ArrayList<>();
    private RespVersion protocol = RespVersion.RESP2;
    private int answered;

    /**
     * Whether the batch was submitted before. It is submitted again only if some operations got no
     * reply.
     */
    private boolean submitted;

    void add(Step step) {
        steps.add(step);
    }

    void replyIn(RespVersion version) {
        protocol = version;
    }

    int size() {
        return steps.size();
    }

    boolean isClosed() {
        return !steps.isEmpty()
                && (last() instanceof Step.Deferred
                        || last() instanceof Step.Close
                        || (last() instanceof Step.Run run && run.endsBatch()));
    }

    boolean startsWithOperation() {
        return steps.get(0) instanceof Step.Run;
    }

    boolean isAnswered() {
        return answered == steps.size();
    }

    boolean endsConnection() {
        return !steps.isEmpty() && last() instanceof Step.Close;
    }

    private Step last() {
        return steps.get(steps.size() - 1);
    }

    /**
     * Appends all available replies in request order.
     *
     * @param replies the result of the last {@link #submit}; operations without a reply are
     *     submitted again
     */
    void writeReplies(List<ByteBuffer> replies, ByteBuf out) {
        Iterator<ByteBuffer> next = replies.iterator();
        while (answered < steps.size()) {
            Step step = steps.get(answered);
            if (step instanceof Step.Immediate known) {
                append(known.reply(), out);
            } else if (step instanceof Step.Close closing) {
                append(closing.reply(), out);
            } else if (next.hasNext()) {
                ByteBuffer reply = next.next();
                if (step instanceof Step.Run run) {
                    append(run.operation(), run.onReply().apply(reply), out);
                } else {
                    out.writeBytes(reply);
                }
            } else {
                return;
            }
            answered++;
        }
    }

    /** Submits the remaining operations or, if none remain, the deferred step. */
    CompletableFuture<ReplyMemory.Reservation> submit(
            ReplicatedStore store, ClientSession session) {
        ReplyMemory memory = session.serverContext().replies();
        List<Operation> operations = nextOperations();
        if (operations.isEmpty() && last() instanceof Step.Deferred later) {
            return later.query()
                    .get()
                    .thenApply(reply -> memory.reserve(List.of(protocol.encode(reply)), false));
        }
        boolean writes = ReplicatedStore.hasWrites(operations);
        return store.run(operations, session).thenApply(replies -> memory.reserve(replies, writes));
    }

    /**
     * Returns the remaining operations. If the previous attempt stopped at a read, returns only the
     * leading reads, because a query has a higher reply limit.
     */
    private List<Operation> nextOperations() {
        boolean onlyReads =
                submitted
                        && steps.get(answered) instanceof Step.Run next
                        && next.operation() instanceof Read;
        List<Operation> operations = new ArrayList<>();
        for (Step step : steps.subList(answered, steps.size())) {
            if (step instanceof Step.Run run) {
                if (onlyReads && !(run.operation() instanceof Read)) {
                    break;
                }
                operations.add(run.operation());
            }
        }
        submitted = true;
        return operations;
    }

    /** Replies with the error to every step that has no reply yet. */
    void fail(String error, ByteBuf out) {
        writeReplies(List.of(), out);
        while (!isAnswered()) {
            writeReplies(List.of(Reply.failure(error).encode()), out);
        }
    }

    private void append(Operation operation, ByteBuffer reply, ByteBuf out) {
        // EXEC converts its own elements, because a queued HELLO changes the version between them.
        if (protocol == RespVersion.RESP2 || operation instanceof Transaction) {
            out.writeBytes(reply);
        } else {
            protocol.convert(operation, reply, out::writeBytes);
        }
    }

    private void append(Reply reply, ByteBuf out) {
        out.writeBytes(protocol.encode(reply));
    }
}
