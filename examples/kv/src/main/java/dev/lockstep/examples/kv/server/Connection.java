package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.command.ClientSession;
import dev.lockstep.examples.kv.command.CommandTable;
import dev.lockstep.examples.kv.command.Step;
import dev.lockstep.examples.kv.command.Subscriber;
import dev.lockstep.examples.kv.protocol.ClientRequest;
import dev.lockstep.examples.kv.protocol.ErrorReplies;
import dev.lockstep.examples.kv.protocol.ReplyMemory;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.protocol.RespVersion;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.OutcomeUnknown;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Executes one client's requests and replies to them in arrival order.
 *
 * <p>Redis clients pipeline requests and rely on that order: a GET sees the SET before it.
 * Concurrent proposals can be reordered by a leader change or a retry, so a connection has at most
 * one in flight. Requests that arrived together, up to a limit, go into one log entry and are
 * applied in sequence; later requests wait for the next batch. A long pipeline therefore needs few
 * entries, and a client that waits for each reply sees no extra latency. Reads mixed with writes go
 * into the same entry and see the writes before them. A batch of only reads is one linearizable
 * read, which normally needs no entry.
 *
 * <p>All methods run on the connection's event loop.
 */
final class Connection extends SimpleChannelInboundHandler<ClientRequest> {
    private static final Logger log = LoggerFactory.getLogger(Connection.class);

    /** Backpressure limit: the socket is not read while this many request bytes are queued. */
    private static final int MAX_WAITING_BYTES = 1024 * 1024;

    private static final int SMALL_BYTES = 4 * 1024;

    private static final int MAX_BATCH_REQUESTS = 1024;

    /** A subscriber with more unread bytes is disconnected, as in Redis. */
    private static final int MAX_SUBSCRIBER_BYTES = 32 * 1024 * 1024;

    private final CommandTable table;
    private final ReplicatedStore store;
    private final ClientSession session;
    private final int maxBatchBytes;
    private final RequestQueue waiting = new RequestQueue();
    private final RequestMemory.Share share;
    private final ReplyMemory replies;

    /** The memory of the requests in {@link #batch}. */
    private long batchBytes;

    /** Reply bytes not yet written to the socket. */
    private long unsentBytes;

    private @Nullable PipelineBatch batch;

    /** The result that the current batch is waiting for, if any. */
    private @Nullable CompletableFuture<ReplyMemory.Reservation> inFlight;

    /** Null until the server stops. */
    private @Nullable StopPhase stopPhase;

    /** How many of the waiting requests were read before the server began to stop. */
    private int acceptedRequests;

    /** Set after a protocol error. Later requests are ignored. */
    private boolean broken;

    /** Set when the client has closed its sending side. It may still be reading replies. */
    private boolean inputEnded;

    private boolean closing;

    Connection(
            CommandTable table, ReplicatedStore store, ClientSession session, int maxBatchBytes) {
        this.table = table;
        this.store = store;
        this.session = session;
        this.share = session.serverContext().requests().new Share();
        this.replies = session.serverContext().replies();
        this.maxBatchBytes = maxBatchBytes;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        session.subscriber().attach(new SubscriberOutput(context));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ClientRequest request) {
        if (!broken && !closing) {
            // Accept one small request at a time even when memory is full, so that operators can
            // still run commands.
            boolean hasCapacity =
                    !session.serverContext().requests().isFull()
                            || (waiting.isEmpty() && request.memoryBytes() <= SMALL_BYTES);
            if (hasCapacity || request instanceof ClientRequest.ProtocolError) {
                waiting.add(request);
            } else {
                waiting.refuse(request);
                context.channel().config().setAutoRead(false); // ends the current round of reads
            }
            broken = request instanceof ClientRequest.ProtocolError;
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        advance(context);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        advance(context);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closing = true;
        session.close();
        waiting.clear();
        accountForMemory();
    }

    /** A batch in flight stays in memory even if its client has left. */
    private void accountForMemory() {
        if (closing) {
            share.set(inFlight == null ? 0 : batchBytes);
        } else {
            share.set(waiting.memoryBytes() + batchBytes + session.transaction().memoryBytes());
        }
    }

    /**
     * Processes batches until one is in flight or the client must first read its replies. Then
     * pauses or resumes reading from the socket.
     */
    private void advance(ChannelHandlerContext context) {
        while (inFlight == null
                && !closing
                && mayStartBatches()
                && context.channel().isWritable()
                && hasReplyBudget()) {
            PipelineBatch current = batch;
            if (current != null) {
                submit(context, current);
            } else if (hasNextRequest()) {
                PipelineBatch next = nextBatch();
                batch = next;
                if (!next.startsWithOperation()) {
                    write(context, next, 0, out -> next.writeReplies(List.of(), out));
                }
            } else {
                break;
            }
        }
        if (stopPhase != null && inFlight == null && !closing && !hasWorkBeforeStop()) {
            closing = true;
            waiting.clear();
            LingeringClose.start(context.channel());
        }
        context.flush();
        if (inputEnded && !closing && batch == null && waiting.isEmpty() && unsentBytes == 0) {
            closing = true;
            var unused = context.close();
        }
        accountForMemory();
        boolean hasCapacity =
                waiting.memoryBytes() < MAX_WAITING_BYTES
                        && !waiting.isRefusing()
                        && context.channel().isWritable()
                        && (waiting.isEmpty() || !session.serverContext().requests().isShort());
        if (!closing && context.channel().config().isAutoRead() != hasCapacity) {
            context.channel().config().setAutoRead(hasCapacity);
        }
    }

    private boolean mayStartBatches() {
        return stopPhase == null || stopPhase == StopPhase.FINISH_ACCEPTED;
    }

    private boolean acceptsNextRequest() {
        return stopPhase == null || acceptedRequests > 0 || session.transaction().isOpen();
    }

    private boolean hasNextRequest() {
        return !waiting.isEmpty() && acceptsNextRequest();
    }

    private boolean hasWorkBeforeStop() {
        return mayStartBatches() && (batch != null || acceptsNextRequest());
    }

    private void stop(ChannelHandlerContext context, StopPhase phase) {
        stopPhase = phase;
        switch (phase) {
            case FINISH_ACCEPTED -> acceptedRequests = waiting.size();
            case FINISH_IN_FLIGHT -> session.close(); // ends a WAIT
            case ABANDON_IN_FLIGHT -> {
                if (inFlight != null) {
                    inFlight.completeExceptionally(
                            new OutcomeUnknown("this node stopped before it had the result"));
                }
            }
        }
        advance(context);
    }

    /**
     * While reply memory is full, a client gets more replies only after it has read the previous
     * ones.
     */
    private boolean hasReplyBudget() {
        return unsentBytes == 0 || !replies.isFull();
    }

    private PipelineBatch nextBatch() {
        PipelineBatch next = new PipelineBatch();
        int bytes = session.transaction().logBytes();
        long answerBytes = 0;
        long transactionBytes = session.transaction().memoryBytes();
        while (hasNextRequest() && next.size() < MAX_BATCH_REQUESTS && !next.isClosed()) {
            int weight = waiting.element().logBytes();
            // The protocol changes only when all earlier replies have been written, because
            // notifications use the new version at once.
            boolean setsProtocol = RespVersion.mayBeChangedBy(waiting.element());
            if (next.size() > 0 && (setsProtocol || bytes + weight > maxBatchBytes)) {
                break;
            }
            bytes += weight;
            ClientRequest request = waiting.remove();
            acceptedRequests = Math.max(0, acceptedRequests - 1);
            batchBytes += request.memoryBytes();
            Step step = stepOf(request);
            if (step instanceof Step.Immediate known) {
                answerBytes += known.reply().maxBytes();
                // An error would hide from the client that the protocol has changed.
                step =
                        setsProtocol || replies.admits(answerBytes)
                                ? step
                                : session.transaction().drop(request.command(), ReplyMemory.FULL);
            }
            next.add(step);
            if (answerBytes > SMALL_BYTES
                    && (replies.isFull() || !replies.fits(answerBytes) || waiting.isRefusing())) {
                break; // the rest can be answered once the client has read these replies
            }
        }
        next.replyIn(session.protocol());
        // EXEC moves the queued commands into the batch.
        batchBytes += Math.max(0, transactionBytes - session.transaction().memoryBytes());
        session.serverContext().commands().addAndGet(next.size());
        return next;
    }

    private Step stepOf(ClientRequest request) {
        if (request instanceof ClientRequest.Command command) {
            return table.parse(command.args(), session);
        }
        if (request instanceof ClientRequest.Rejected refused) {
            return session.transaction().drop(refused.command(), refused.error());
        }
        if (request instanceof ClientRequest.Unbuffered(String command, long bytes)) {
            return session.transaction().drop(command, session.memoryRefusal(bytes));
        }
        return new Step.Close(Reply.failure(((ClientRequest.ProtocolError) request).error()));
    }

    /**
     * Executes the batch's remaining steps and writes the replies, which may cover only some of
     * them.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // fails only after the event loop stops
    private void submit(ChannelHandlerContext context, PipelineBatch current) {
        inFlight = current.submit(store, session);
        inFlight.whenCompleteAsync(
                (reserved, failure) -> {
                    inFlight = null;
                    if (closing) {
                        accountForMemory();
                    }
                    try {
                        if (failure == null) {
                            write(
                                    context,
                                    current,
                                    reserved.bytes(),
                                    out -> current.writeReplies(reserved.replies(), out));
                        } else {
                            String error = ErrorReplies.of(failure);
                            write(context, current, 0, out -> current.fail(error, out));
                        }
                        advance(context);
                    } catch (RuntimeException | Error e) {
                        exceptionCaught(context, e); // the future would hide it
                    }
                },
                context.executor());
    }

    /**
     * Writes replies and finishes the batch if they are its last.
     *
     * @param reservedBytes the bytes already reserved in {@link #replies}
     */
    private void write(
            ChannelHandlerContext context,
            PipelineBatch current,
            long reservedBytes,
            Consumer<ByteBuf> answers) {
        ByteBuf out = null;
        try {
            out = context.alloc().buffer();
            answers.accept(out);
        } catch (RuntimeException | OutOfMemoryError e) {
            ReferenceCountUtil.release(out);
            replies.add(-reservedBytes);
            exceptionCaught(context, e);
            return;
        }
        // Writing can re-enter advance, so update the state first.
        boolean isLast = current.isAnswered() && current.endsConnection();
        if (current.isAnswered()) {
            batch = null;
            batchBytes = 0;
        }
        if (isLast) {
            closing = true;
            waiting.clear();
            context.channel().config().setAutoRead(false);
        }
        long bytes = out.readableBytes();
        if (bytes == 0 && !isLast) {
            out.release();
            return;
        }
        replies.add(bytes - reservedBytes);
        unsentBytes += bytes;
        ChannelFuture sending = context.write(out).addListener(done -> sent(context, done, bytes));
        if (isLast) {
            sending.addListener(ChannelFutureListener.CLOSE);
        }
    }

    private void sent(ChannelHandlerContext context, Future<?> sending, long bytes) {
        replies.add(-bytes);
        unsentBytes -= bytes;
        if (!sending.isSuccess()) {
            exceptionCaught(context, sending.cause());
        } else if (unsentBytes == 0) {
            advance(context);
        }
    }

    /**
     * Follows the server's stop and the end of the input, and disconnects a client that has stopped
     * reading: it is either dead or holding memory that others need.
     */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failed close needs no handling
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof StopPhase phase) {
            stop(context, phase);
            return;
        }
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            session.endWaits(); // the client may be gone, and only a write would show that
            advance(context);
            return;
        }
        ChannelOutboundBuffer unsent = context.channel().unsafe().outboundBuffer();
        // The first idle event fires even if the write has made progress.
        if (event instanceof IdleStateEvent idle
                && !idle.isFirst()
                && unsent != null
                && unsent.totalPendingWriteBytes() > 0) {
            log.info("Disconnecting client {}: it is not reading its replies", session.id());
            context.close();
        }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a failed close needs no handling
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause.getCause() instanceof LinkageError || cause instanceof LinkageError) {
            log.error("A library is incomplete or incompatible; check the class path", cause);
        }
        if (closing) {
            return;
        }
        if (cause.getCause() instanceof SSLException) {
            // The message is not logged: it can quote a password that was sent in plaintext.
            log.atLevel(session.serverContext().mayLogTlsFailure() ? Level.INFO : Level.DEBUG)
                    .log(
                            "Disconnecting client {}: {}. Further TLS failures in the next minute are logged at DEBUG",
                            session.id(),
                            cause.getCause() instanceof NotSslRecordException
                                    ? "it sent plaintext, but this port requires TLS"
                                    : "TLS failed with "
                                            + cause.getCause().getClass().getSimpleName());
            closing = true;
            context.close();
            return;
        }
        if (cause instanceof DecoderException && cause.getCause() != null) {
            channelRead0(
                    context,
                    new ClientRequest.ProtocolError(
                            "ERR Protocol error: " + cause.getCause().getMessage()));
            advance(context);
            return;
        }
        if (!(cause instanceof IOException)) {
            log.warn(
                    "Closing the connection of client {} after an unexpected error",
                    session.id(),
                    LogText.escapeMessages(cause));
        }
        closing = true; // the batch may have taken effect, so it must not be retried
        context.close();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failed close needs no handling
    private void disconnect(ChannelHandlerContext context, String reason) {
        if (!closing) {
            log.info("Disconnecting client {}: {}", session.id(), LogText.escape(reason));
            closing = true;
            context.close();
        }
    }

    /** Writes notifications, which share the memory budget of replies. */
    private final class SubscriberOutput implements Subscriber.Output {
        private final ChannelHandlerContext context;

        SubscriberOutput(ChannelHandlerContext context) {
            this.context = context;
        }

        @Override
        public void push(Reply reply) {
            long unread = unsentBytes + reply.maxBytes();
            if (unread > MAX_SUBSCRIBER_BYTES || !replies.fits(unread)) {
                disconnect("it reads its notifications too slowly");
            }
            if (!closing) {
                ByteBuf out = Unpooled.wrappedBuffer(session.protocol().encode(reply));
                long bytes = out.readableBytes();
                replies.add(bytes);
                unsentBytes += bytes;
                context.write(out).addListener(done -> sent(context, done, bytes));
            }
        }

        @Override
        public void flush() {
            context.flush();
        }

        @Override
        public void disconnect(String reason) {
            Connection.this.disconnect(context, reason);
        }
    }
}
