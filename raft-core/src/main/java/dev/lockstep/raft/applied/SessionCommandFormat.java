package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The payload of an entry of kind {@link EntryKind#SESSION_COMMAND}.
 *
 * <pre>
 *   session's index (8), nonce (8), sequence (8), lowest unanswered sequence (8), command
 * </pre>
 */
public final class SessionCommandFormat {
    static final int HEADER_BYTES = 32;

    private SessionCommandFormat() {}

    public static Payload encode(SessionCommand command) {
        return encode(
                command.session(),
                command.sequence(),
                command.lowestUnanswered(),
                command.command());
    }

    /** Encodes the components of a {@link SessionCommand}. */
    public static Payload encode(
            SessionId session, long sequence, long lowestUnanswered, Payload command) {
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + command.size());
        bytes.putLong(session.index()).putLong(session.nonce());
        bytes.putLong(sequence).putLong(lowestUnanswered);
        command.writeTo(bytes);
        return Payload.wrap(bytes.array());
    }

    /** Returns {@code null} if the payload is malformed. The command shares the payload's array. */
    public static @Nullable SessionCommand decode(Payload payload) {
        if (payload.size() < HEADER_BYTES) {
            return null;
        }
        long index = sessionIndex(payload);
        long sequence = sequence(payload);
        long lowest = lowestUnanswered(payload);
        return isValid(index, sequence, lowest)
                ? new SessionCommand(
                        new SessionId(index, nonce(payload)), sequence, lowest, command(payload))
                : null;
    }

    static boolean isValid(long sessionIndex, long sequence, long lowestUnanswered) {
        return sessionIndex >= 1 && lowestUnanswered >= 1 && sequence >= lowestUnanswered;
    }

    static long sessionIndex(Payload payload) {
        return payload.longAt(0);
    }

    static long nonce(Payload payload) {
        return payload.longAt(8);
    }

    static long sequence(Payload payload) {
        return payload.longAt(16);
    }

    static long lowestUnanswered(Payload payload) {
        return payload.longAt(24);
    }

    static Payload command(Payload payload) {
        return payload.from(HEADER_BYTES);
    }
}
