package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Payload;
import java.util.List;

/**
 * Asks a member of another release to decode commands that are not in the log yet. The {@link
 * ProposalReply} holds a line of text for each: empty if it was decoded, and otherwise the reason.
 * The request has no term, because it changes nothing.
 *
 * <p>Without commands, it asks which command the member's state machine has scheduled. The reply
 * has the member's applied index, and holds the byte 1 and that command, or nothing.
 *
 * @param id the request ID, echoed in the reply
 * @param commands the commands, without the header of a session
 */
public record CheckCommands(long id, List<Payload> commands) implements Message {
    public CheckCommands {
        commands = List.copyOf(commands);
    }

    @Override
    public long term() {
        return 0;
    }
}
