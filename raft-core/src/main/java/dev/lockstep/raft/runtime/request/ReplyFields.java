package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;

/**
 * Names the meanings that the {@code index} and {@code result} of a {@link ProposalReply} have for
 * each outcome. Only in a command's {@code DONE} reply are they simply its log index and response.
 * The encodings are part of the wire format.
 */
public final class ReplyFields {
    // The reason codes in the index of a NOT_DONE reply.
    private static final long OTHER_CODE = 0;
    private static final long OVERWRITTEN_CODE = 1;
    private static final long LEADER_GONE_CODE = 2;
    static final long INVALID_CODE = 3;

    /**
     * Starts the text of a held-back command. A new reason code would make hosts of 0.11 retry a
     * session's command, and block those that follow it.
     */
    private static final String HELD_BACK = "the command is held back";

    private ReplyFields() {}

    /** Returns the text of a reply that is neither {@code DONE} nor {@code OVERLOADED}. */
    public static String explanation(ProposalReply reply) {
        return reply.result().asString();
    }

    // ---- NOT_LEADER ----

    /** Returns the index that reports how far the leader has appended the command's stream. */
    static long encodeTooEarly(long appendedPosition) {
        return appendedPosition + 1;
    }

    /** Returns whether the leader returned a command because it lacks the command's predecessor. */
    public static boolean isTooEarly(ProposalReply reply) {
        return reply.index() > 0;
    }

    /** Returns the last position of the stream in the leader's log, if {@link #isTooEarly}. */
    public static long appendedPosition(ProposalReply reply) {
        return reply.index() - 1;
    }

    // ---- OVERLOADED ----

    static Payload encodeRetryHint(Duration retryAfter) {
        return Payload.of(retryAfter.toMillis());
    }

    /** Returns the leader's retry hint, or zero if the reply has none. */
    public static Duration retryHint(ProposalReply reply) {
        boolean hasHint = reply.result().size() == Long.BYTES;
        return Duration.ofMillis(hasHint ? Math.max(0, reply.result().asLong()) : 0);
    }

    // ---- NOT_DONE ----

    static long encodeReason(NotDone.Reason reason) {
        return switch (reason) {
            case OVERWRITTEN -> OVERWRITTEN_CODE;
            case NO_LEADER, CLOSED, HALTED -> LEADER_GONE_CODE;
            default -> OTHER_CODE;
        };
    }

    /** Returns the text of a reply with {@link #INVALID_CODE}. */
    static Payload encodeRefusal(NotDone cause) {
        String text = cause.getMessage();
        boolean isMarked = text.startsWith(HELD_BACK);
        if (cause instanceof HeldBack) {
            return Payload.of(isMarked ? text : HELD_BACK + ": " + text);
        }
        return Payload.of(isMarked ? "refused: " + text : text);
    }

    /** Returns the failure, whose reason tells the requester whether to retry. */
    public static NotDone cause(ProposalReply reply) {
        if (isInvalid(reply) && explanation(reply).startsWith(HELD_BACK)) {
            return new HeldBack(explanation(reply));
        }
        if (reply.index() == OVERWRITTEN_CODE) {
            return new NotDone(NotDone.Reason.OVERWRITTEN, explanation(reply));
        }
        if (reply.index() == LEADER_GONE_CODE) {
            return new NotDone(NotDone.Reason.NO_LEADER, explanation(reply));
        }
        return isInvalid(reply)
                ? new NotDone(NotDone.Reason.REFUSED, explanation(reply))
                : NotDone.refusedForNow(explanation(reply));
    }

    /** Returns whether the state machine's validator refused the command. */
    public static boolean isInvalid(ProposalReply reply) {
        return reply.index() == INVALID_CODE;
    }

    // ---- UNKNOWN ----

    /** Returns whether the command took effect, but its response is too large to send. */
    public static boolean hasTakenEffect(ProposalReply reply) {
        return reply.index() > 0;
    }
}
