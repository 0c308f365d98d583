package dev.lockstep.raft.model;

import java.util.Objects;

/**
 * A command that takes effect at most once however often it is proposed (§6.3). The session and
 * sequence number identify it.
 *
 * @param session the session
 * @param sequence the command's number, at least 1; the client must not reuse it for another
 *     command
 * @param lowestUnanswered the lowest sequence number for which the client still awaits a response,
 *     from 1 to {@code sequence}. Responses to lower numbers are discarded, and those commands can
 *     no longer run
 * @param command the payload for the state machine
 */
public record SessionCommand(
        SessionId session, long sequence, long lowestUnanswered, Payload command) {
    public SessionCommand {
        Objects.requireNonNull(session, "session");
        Objects.requireNonNull(command, "command");
        if (lowestUnanswered < 1 || sequence < lowestUnanswered) {
            throw new IllegalArgumentException(
                    "lowestUnanswered ("
                            + lowestUnanswered
                            + ") must be between 1 and sequence ("
                            + sequence
                            + ")");
        }
    }
}
