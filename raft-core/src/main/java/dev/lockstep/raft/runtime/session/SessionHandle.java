package dev.lockstep.raft.runtime.session;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.runtime.loop.HostFailure;
import dev.lockstep.raft.runtime.request.DerivedCall;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultMapper;
import dev.lockstep.raft.runtime.request.WriteOrder;
import dev.lockstep.raft.runtime.result.ResultRelease;
import dev.lockstep.raft.spi.EventLoop;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a session (§6.3). Numbers commands, reports which results may be discarded,
 * and sends keep-alives while idle. Thread-safe and lock-free.
 */
public final class SessionHandle {
    /** The number of keep-alive intervals per session timeout. */
    private static final int USES_PER_TIMEOUT = 4;

    private static final long MIN_BACKOFF_NANOS = 1_000_000;

    private final SessionGroup group;
    private final SessionId id;

    private final SequenceWindow inFlight = new SequenceWindow();
    private final ResultRelease release = new ResultRelease();
    private final AtomicBoolean releaseScheduled = new AtomicBoolean();
    private final AtomicBoolean closeProposed = new AtomicBoolean();
    private volatile boolean used = true;
    private volatile boolean expired;
    private volatile boolean closing;

    /** Confined to the core loop. */
    private EventLoop.@Nullable Cancellation keepAliveTimer;

    private SessionHandle(SessionGroup group, SessionId id) {
        this.group = group;
        this.id = id;
    }

    public static <S> CompletableFuture<S> open(
            SessionGroup group, Function<SessionHandle, S> mapper) {
        ProposalCall<Payload> request = group.newCall((at, index) -> index);
        CompletableFuture<S> opened = request.future().newIncompleteFuture();
        // Nonces must differ between clients, as request IDs do.
        long nonce = group.context().nextId();
        DerivedCall.whenComplete(
                request.future(),
                opened,
                (index, cause) -> {
                    if (cause != null) {
                        opened.completeExceptionally(cause);
                    } else {
                        SessionHandle session =
                                new SessionHandle(group, new SessionId(index.asLong(), nonce));
                        group.context().coreLoop().post(session::keepAliveLater);
                        if (!opened.complete(mapper.apply(session))) {
                            session.close(); // the caller gave up, so it has no owner
                        }
                    }
                });
        SessionChange open =
                new SessionChange.Open(
                        nonce,
                        group.context().options().maxSessions(),
                        group.context().options().maxSessionAnswers(),
                        group.context().options().sessionTimeout().toMillis());
        group.proposeInSession(EntryKind.SESSION, open.encode(), request);
        return opened;
    }

    private static void whenEnded(
            ProposalCall<Payload> request, BiConsumer<Payload, @Nullable Throwable> then) {
        CompletableFuture<Payload> unused = request.future().whenComplete(then);
    }

    public FailStop failStop() {
        return group.context().callbacks().failStop();
    }

    public SessionId id() {
        return id;
    }

    public CompletableFuture<Payload> propose(Payload command) {
        return propose(command, (index, result) -> result);
    }

    public <T> CompletableFuture<T> propose(Payload command, ResultMapper<T> mapper) {
        Objects.requireNonNull(command, "command");
        WriteOrder.Waiting earlier = WriteOrder.before(group.context());
        if (earlier != null) {
            return earlier.append(command, same -> propose(same, mapper));
        }
        int limit = group.context().options().maxSessionAnswers();
        long sequence = inFlight.next(limit);
        if (sequence == 0) {
            return ManagedFuture.failed(Objects.requireNonNullElse(refusal(), full(limit)));
        }
        NotDone ended = refusal(); // only now, because closing waits for the numbers in flight
        if (ended != null) {
            ended(sequence, null, false);
            return ManagedFuture.failed(ended);
        }
        long lowest = inFlight.lowest();
        if (lowest == sequence) {
            release.reported();
        }
        try {
            NumberedCall<T> call = new NumberedCall<>(sequence, mapper);
            CompletableFuture<T> future = call.future();
            NotDone refusal = group.refusalOfCommand(command);
            if (refusal == null) {
                Payload encoded = SessionCommandFormat.encode(id, sequence, lowest, command);
                refusal = group.proposeOnce(encoded, call, 0, 0, 0);
            }
            if (refusal != null) {
                // At once, so that a caller who retries can hold back its later commands.
                ended(sequence, null, false);
                future.completeExceptionally(refusal);
            }
            return future;
        } catch (Throwable e) {
            ended(sequence, null, false); // no completion will release it
            throw e;
        }
    }

    private @Nullable NotDone refusal() {
        if (closing) {
            return new NotDone(
                    NotDone.Reason.CLOSED,
                    "session " + id + " was closed by its client; nothing was done");
        }
        if (expired) {
            return new NotDone(
                    NotDone.Reason.SESSION_EXPIRED,
                    "session " + id + " has expired; nothing was done. Open another one");
        }
        HostFailure failure = failStop().failure();
        return failure == null ? null : failure.notDone();
    }

    private NotDone full(int limit) {
        long lowest = inFlight.lowest();
        return new NotDone(
                NotDone.Reason.SESSION_FULL,
                "session "
                        + id
                        + " is waiting for the result of command "
                        + lowest
                        + " and has since proposed up to "
                        + (lowest + limit - 1)
                        + " (max-session-answers is "
                        + limit
                        + "); nothing was done, try again when that command has completed");
    }

    /** Releases a command's sequence number, and then passes on its outcome. */
    private final class NumberedCall<T> extends ProposalCall<T> {
        private final long sequence;

        NumberedCall(long sequence, ResultMapper<T> mapper) {
            super(group.context(), mapper);
            this.sequence = sequence;
        }

        @Override
        public void done(long index, Payload result) {
            ended(sequence, result, false);
            super.done(index, result);
        }

        @Override
        public void notDone(NotDone cause) {
            ended(sequence, null, cause.reason() == NotDone.Reason.SESSION_EXPIRED);
            super.notDone(cause);
        }

        @Override
        public void unknown(OutcomeUnknown cause) {
            ended(sequence, null, cause instanceof SessionExpired);
            super.unknown(cause);
        }
    }

    private void ended(long sequence, @Nullable Payload result, boolean hasExpired) {
        if (hasExpired) {
            expired = true;
        }
        if (!inFlight.remove(sequence)) {
            return; // more than one attempt got a result
        }
        if (result != null) {
            used = true;
            release.received(result.size());
        }
        if (closing) {
            closeIfDrained();
        } else if (release.isDueNow()) {
            releaseResults();
        } else if (hasResultsToRelease() && !releaseScheduled.getAndSet(true)) {
            group.context().coreLoop().post(this::releaseResultsLater);
        }
    }

    private boolean hasResultsToRelease() {
        return !closing && !expired && inFlight.isEmpty() && release.isDueSoon();
    }

    private void releaseResultsLater() {
        group.context()
                .coreLoop()
                .after(
                        ResultRelease.DELAY_NANOS,
                        () -> {
                            releaseScheduled.set(false);
                            releaseResults();
                        });
    }

    private void releaseResults() {
        if (hasResultsToRelease()) {
            release.reported();
            sendKeepAlive(keepAliveIntervalNanos());
        }
    }

    // ---- keep alive ----

    private void keepAliveLater() {
        if (group.context().refusal() == null) {
            keepAliveTimer =
                    group.context().afterUnlessStopped(keepAliveIntervalNanos(), this::keepAlive);
        }
    }

    private void cancelKeepAlive() {
        if (keepAliveTimer != null) {
            keepAliveTimer.cancel();
            keepAliveTimer = null;
        }
    }

    private void keepAlive() {
        if (closing || expired || group.context().refusal() != null) {
            return;
        }
        boolean idle = !used;
        used = false;
        keepAliveLater();
        if (idle) {
            sendKeepAlive(keepAliveIntervalNanos());
        }
    }

    private long keepAliveIntervalNanos() {
        return group.context().options().sessionTimeout().toNanos() / USES_PER_TIMEOUT;
    }

    private void sendKeepAlive(long timeoutNanos) {
        proposeWithRetry(
                () -> new SessionChange.KeepAlive(id, inFlight.lowest()),
                timeoutNanos,
                this::keptAlive);
    }

    /**
     * Proposes a session change, retrying on overload. A busy group must neither expire its idle
     * sessions nor keep closed ones.
     *
     * @param timeoutNanos how long to retry
     * @param then receives the final failure, or null on success
     */
    private void proposeWithRetry(
            Supplier<SessionChange> change, long timeoutNanos, Consumer<@Nullable Throwable> then) {
        ProposalCall<Payload> result = group.newCall((index, done) -> done);
        whenEnded(
                result,
                (done, cause) -> {
                    long pause =
                            cause instanceof Overloaded full ? pauseNanos(full) : Long.MAX_VALUE;
                    if (pause <= timeoutNanos) {
                        group.context()
                                .coreLoop()
                                .after(
                                        pause,
                                        () -> proposeWithRetry(change, timeoutNanos - pause, then));
                    } else {
                        then.accept(cause);
                    }
                });
        group.proposeInSession(EntryKind.SESSION, change.get().encode(), result);
    }

    private static long pauseNanos(Overloaded full) {
        return Math.max(full.retryAfter().toNanos(), MIN_BACKOFF_NANOS);
    }

    /**
     * Records an expiry. Other failures are ignored, because another keep-alive follows in time.
     */
    private void keptAlive(@Nullable Throwable cause) {
        if (cause instanceof SessionExpired
                || (cause instanceof NotDone notDone
                        && notDone.reason() == NotDone.Reason.SESSION_EXPIRED)) {
            expired = true;
        }
    }

    // ---- closing ----

    /** Refuses new commands, and closes the session once those in flight have completed. */
    public void close() {
        if (!closing) {
            closing = true;
            group.context().coreLoop().post(this::cancelKeepAlive);
            closeIfDrained();
        }
    }

    /** Closes this handle, and leaves the session to expire. */
    public void detach() {
        closeProposed.set(true);
        close();
    }

    /** If the proposal fails, the session expires, because keep-alives have stopped. */
    private void closeIfDrained() {
        if (inFlight.isEmpty() && !closeProposed.getAndSet(true)) {
            proposeWithRetry(
                    () -> new SessionChange.Close(id),
                    group.context().options().sessionTimeout().toNanos(),
                    cause -> {});
        }
    }
}
