package dev.lockstep.raft.message;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;

/**
 * Forwards a client's proposal to the leader.
 *
 * @param term the sender's term
 * @param id the request ID, new for each attempt and echoed in the reply
 * @param kind a kind that {@linkplain EntryKind#isForClients clients can propose}
 * @param payload the entry's payload
 */
public record ForwardProposal(long term, long id, EntryKind kind, Payload payload)
        implements Message {
    /** Creates a message that forwards an {@link EntryKind#COMMAND}. */
    public ForwardProposal(long term, long id, Payload payload) {
        this(term, id, EntryKind.COMMAND, payload);
    }

    public ForwardProposal {
        Terms.check(term);
        if (!kind.isForClients()) {
            throw new IllegalArgumentException(
                    "entries of kind " + kind + " cannot be forwarded; only a leader creates them");
        }
    }
}
