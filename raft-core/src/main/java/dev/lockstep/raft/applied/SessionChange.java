package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The payload of an {@link EntryKind#SESSION} entry. Limits are carried in the entry because
 * options can differ between replicas while they are being changed.
 *
 * <pre>
 *   1 open        nonce (8), max sessions (4), max responses (4), timeout in milliseconds (8)
 *   2 keep alive  index (8), nonce (8), lowest unanswered sequence (8)
 *   3 close       index (8), nonce (8)
 *   4 expire      idle milliseconds (8)
 * </pre>
 */
public sealed interface SessionChange {
    /** The encoded size of {@link Open}. */
    int OPEN_BYTES = 1 + 8 + 4 + 4 + 8;

    /**
     * Opens a session. The response is the session's index.
     *
     * @param nonce chosen by the client; a retry with the same nonce returns the same session while
     *     that is unused
     * @param maxSessions the group's session limit, including this session
     * @param maxAnswers the number of responses that the session may retain
     * @param idleMillis the session timeout, for {@link SessionTime}; only {@link Expire} expires
     *     sessions
     */
    record Open(long nonce, int maxSessions, int maxAnswers, long idleMillis)
            implements SessionChange {}

    /**
     * Marks a session as used.
     *
     * @param lowestUnanswered the lowest pending or future sequence number, which lets an idle
     *     client release its responses
     */
    record KeepAlive(SessionId session, long lowestUnanswered) implements SessionChange {}

    /** Ends the session. */
    record Close(SessionId session) implements SessionChange {}

    /** Ends the sessions that have been idle for at least {@code idleMillis} of session time. */
    record Expire(long idleMillis) implements SessionChange {}

    default Payload encode() {
        return switch (this) {
            case Open open ->
                    Payload.wrap(
                            ByteBuffer.allocate(OPEN_BYTES)
                                    .put((byte) 1)
                                    .putLong(open.nonce())
                                    .putInt(open.maxSessions())
                                    .putInt(open.maxAnswers())
                                    .putLong(open.idleMillis())
                                    .array());
            case KeepAlive keepAlive ->
                    Payload.wrap(
                            withSessionId(2, keepAlive.session(), 8)
                                    .putLong(keepAlive.lowestUnanswered())
                                    .array());
            case Close close -> Payload.wrap(withSessionId(3, close.session(), 0).array());
            case Expire(long idleMillis) ->
                    Payload.wrap(ByteBuffer.allocate(9).put((byte) 4).putLong(idleMillis).array());
        };
    }

    private static ByteBuffer withSessionId(int code, SessionId session, int moreBytes) {
        return ByteBuffer.allocate(17 + moreBytes)
                .put((byte) code)
                .putLong(session.index())
                .putLong(session.nonce());
    }

    /**
     * Decodes the output of {@link #encode}, or returns {@code null} if the payload is malformed.
     */
    static @Nullable SessionChange decode(Payload payload) {
        ByteBuffer bytes = payload.asByteBuffer();
        int code = bytes.hasRemaining() ? bytes.get() : 0;
        if (code == 4 && bytes.remaining() == 8) {
            long idleMillis = bytes.getLong();
            return idleMillis < 0 ? null : new Expire(idleMillis);
        }
        if (code == 1 && bytes.remaining() == OPEN_BYTES - 1) {
            Open open = new Open(bytes.getLong(), bytes.getInt(), bytes.getInt(), bytes.getLong());
            boolean valid =
                    open.maxSessions() >= 0 && open.maxAnswers() >= 1 && open.idleMillis() >= 0;
            return valid ? open : null;
        }
        boolean isKeepAlive = code == 2 && bytes.remaining() == 24;
        boolean isClose = code == 3 && bytes.remaining() == 16;
        long index = isKeepAlive || isClose ? bytes.getLong() : 0;
        if (index < 1) {
            return null;
        }
        SessionId session = new SessionId(index, bytes.getLong());
        if (isClose) {
            return new Close(session);
        }
        long lowestUnanswered = bytes.getLong();
        return lowestUnanswered < 1 ? null : new KeepAlive(session, lowestUnanswered);
    }
}
