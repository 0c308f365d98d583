package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.NotDone;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Implements WAIT: polls until enough followers have persisted the client's last write, or the timeout expires. An acknowledged write is already durable on a majority, so WAIT is only needed for more copies than that.
 */
final class ReplicaWait {
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * The backoff limit. If the requested count is unreachable, polling can last until the client disconnects.
     */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int NOBODY_SAID = -1;

    private final Session session;
    private final long wanted;

    /**
     * The timeout on the local clock, or {@link Long#MAX_VALUE} for none.
     */
    private final long patienceNanos;

    private final long begunNanos = System.nanoTime();
    private long pauseNanos = MIN_PAUSE_NANOS;
    private final CompletableFuture<Reply> answer = new CompletableFuture<>();

    /**
     * The last count reported by a leader, or {@link #NOBODY_SAID}.
     */
    private volatile int copies = NOBODY_SAID;

    private ReplicaWait(Session session, long wanted, long patienceNanos) {
        this.session = session;
        this.wanted = wanted;
        this.patienceNanos = patienceNanos;
    }

    static List<CommandSpec> all() {
        return List.of(CommandSpec.of("wait", 3, "blocking", ReplicaWait::parse));
    }

    private static Step parse(Words words, Session session) {
        long wanted = words.integer(1);
        long millis;
        try {
            millis = words.integer(2);
        } catch (Refusal notANumber) {
            throw new Refusal("ERR timeout is not an integer or out of range");
        }
        if (millis < 0) {
            throw new Refusal("ERR timeout is negative");
        }
        long nanos = millis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis);
        return new Step.Later(() -> new ReplicaWait(session, wanted, nanos).begin());
    }

    private CompletableFuture<Reply> begin() {
        if (session.lastWrite() == Session.UNKNOWN) {
            return CompletableFuture.completedFuture(
                    Reply.failure(
                            "OUTCOMEUNKNOWN the last write may or may not have taken " + "effect, so its replicas cannot be counted"));
        }
        if (patienceNanos != Long.MAX_VALUE) { // a single poll can outlast the timeout
            ScheduledFuture<?> end =
                    session.loop().schedule(this::end, patienceNanos, TimeUnit.NANOSECONDS);
            CompletableFuture<?> unused = answer.whenComplete((reply, why) -> end.cancel(false));
        }
        look();
        return answer;
    }

    private void look() {
        CompletableFuture<?> unused =
                session.facts()
                        .group()
                        .copies(session.lastWrite())
                        .whenComplete((found, why) -> seen(found, why));
    }

    private void seen(@Nullable Integer found, @Nullable Throwable why) {
        if (found != null) {
            copies = found;
        }
        if (found != null && found >= wanted || session.hasEnded()) {
            end();
        } else if (why != null && isFinal(why)) {
            answer.completeExceptionally(why);
        } else if (!answer.isDone()) {
            lookAgain();
        }
    }

    /**
     * Schedules the next poll. The last one runs just before the timeout, so that its result can still be used.
     */
    private void lookAgain() {
        long leftNanos = patienceNanos - (System.nanoTime() - begunNanos) - MIN_PAUSE_NANOS;
        if (leftNanos > 0) {
            ScheduledFuture<?> unused =
                    session.loop()
                            .schedule(
                                    this::look,
                                    Math.min(pauseNanos, leftNanos),
                                    TimeUnit.NANOSECONDS);
            pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
        }
    }

    private void end() {
        if (copies == NOBODY_SAID) {
            answer.completeExceptionally(
                    new NotDone(
                            NotDone.Reason.NO_LEADER,
                            "no leader reported the replica count before the timeout;" + " retry WAIT"));
        } else {
            answer.complete(Reply.of(copies));
        }
    }

    /**
     * Returns whether the replica has stopped, so that a retry cannot succeed.
     */
    private static boolean isFinal(Throwable why) {
        return ErrorTexts.cause(why) instanceof NotDone end
                && (end.reason() == NotDone.Reason.HALTED || end.reason() == NotDone.Reason.CLOSED);
    }
}
