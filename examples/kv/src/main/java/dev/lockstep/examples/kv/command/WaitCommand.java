package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.protocol.ErrorReplies;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.NotDone;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Implements WAIT: polls until enough followers have persisted the client's last write, or the
 * timeout expires. An acknowledged write is already durable on a majority, so WAIT is only needed
 * for more copies than that.
 */
final class WaitCommand {
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * The backoff limit. If the requested count is unreachable, polling can last until the client
     * disconnects.
     */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int NOT_REPORTED = -1;

    private final ClientSession session;
    private final long wanted;

    /** The timeout on the local clock, or {@link Long#MAX_VALUE} for none. */
    private final long timeoutNanos;

    private final long startNanos = System.nanoTime();
    private long pauseNanos = MIN_PAUSE_NANOS;
    private final CompletableFuture<Reply> answer = new CompletableFuture<>();

    /** The last count reported by a leader, or {@link #NOT_REPORTED}. */
    private volatile int copies = NOT_REPORTED;

    private WaitCommand(ClientSession session, long wanted, long timeoutNanos) {
        this.session = session;
        this.wanted = wanted;
        this.timeoutNanos = timeoutNanos;
    }

    static List<CommandSpec> all() {
        return List.of(CommandSpec.of("wait", 3, "blocking", WaitCommand::parse));
    }

    private static Step parse(Arguments args, ClientSession session) {
        long wanted = args.integer(1);
        long millis;
        try {
            millis = args.integer(2);
        } catch (CommandException notANumber) {
            throw new CommandException("ERR timeout is not an integer or out of range");
        }
        if (millis < 0) {
            throw new CommandException("ERR timeout is negative");
        }
        long nanos = millis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis);
        return new Step.Deferred(() -> new WaitCommand(session, wanted, nanos).begin());
    }

    private CompletableFuture<Reply> begin() {
        if (session.lastWrite() == ClientSession.UNKNOWN) {
            return CompletableFuture.completedFuture(
                    Reply.failure(
                            "OUTCOMEUNKNOWN the last write may or may not have taken "
                                    + "effect, so its replicas cannot be counted"));
        }
        if (timeoutNanos != Long.MAX_VALUE) { // a single poll can outlast the timeout
            ScheduledFuture<?> end =
                    session.loop().schedule(this::finish, timeoutNanos, TimeUnit.NANOSECONDS);
            CompletableFuture<?> unused = answer.whenComplete((reply, why) -> end.cancel(false));
        }
        poll();
        return answer;
    }

    private void poll() {
        CompletableFuture<?> unused =
                session.serverContext()
                        .group()
                        .copies(session.lastWrite())
                        .whenComplete((found, why) -> onPollResult(found, why));
    }

    private void onPollResult(@Nullable Integer found, @Nullable Throwable why) {
        if (found != null) {
            copies = found;
        }
        if (found != null && found >= wanted || session.waitsEnded()) {
            finish();
        } else if (why != null && isFinal(why)) {
            answer.completeExceptionally(why);
        } else if (!answer.isDone()) {
            scheduleNextPoll();
        }
    }

    /**
     * Schedules the next poll. The last one runs just before the timeout, so that its result can
     * still be used.
     */
    private void scheduleNextPoll() {
        long leftNanos = timeoutNanos - (System.nanoTime() - startNanos) - MIN_PAUSE_NANOS;
        if (leftNanos > 0) {
            ScheduledFuture<?> unused =
                    session.loop()
                            .schedule(
                                    this::poll,
                                    Math.min(pauseNanos, leftNanos),
                                    TimeUnit.NANOSECONDS);
            pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
        }
    }

    private void finish() {
        if (copies == NOT_REPORTED) {
            answer.completeExceptionally(
                    new NotDone(
                            NotDone.Reason.NO_LEADER,
                            "no leader reported the replica count before the timeout;"
                                    + " retry WAIT"));
        } else {
            answer.complete(Reply.of(copies));
        }
    }

    /** Returns whether the replica has stopped, so that a retry cannot succeed. */
    private static boolean isFinal(Throwable why) {
        return ErrorReplies.cause(why) instanceof NotDone end
                && (end.reason() == NotDone.Reason.HALTED || end.reason() == NotDone.Reason.CLOSED);
    }
}
