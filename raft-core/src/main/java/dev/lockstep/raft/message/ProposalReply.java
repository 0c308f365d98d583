package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Payload;

/**
 * Reports the result of a {@link ForwardProposal}, {@link RequestChange}, {@link CountCopies},
 * {@link CheckState} or {@link CheckCommands}.
 *
 * @param term the sender's term
 * @param id the request ID
 * @param outcome the outcome
 * @param index the command's log index for {@code DONE}, and for {@code UNKNOWN} if the command
 *     took effect but its response is too large to send; for {@code NOT_DONE}, 1 if the entry was
 *     overwritten, 2 if the leader stepped down or stopped and 3 if the command is invalid or, with
 *     an explanation that starts with "the command is held back", held back; for {@code
 *     NOT_LEADER}, if the leader lacks the command's predecessor in its stream, 1 more than the
 *     stream's last position in the leader's log; otherwise 0
 * @param result the response for {@code DONE}; the retry delay in milliseconds, as a long, for
 *     {@code OVERLOADED}; otherwise an explanation in UTF-8
 */
public record ProposalReply(long term, long id, Outcome outcome, long index, Payload result)
        implements Message {
    /** The outcome of a request. Its wire codes never change. */
    public enum Outcome {
        /** The command was committed and applied. */
        DONE,
        /**
         * Nothing was appended, because the replica is not the leader. Retry with the next leader.
         * A leader also gives this outcome, with an explanation, to a membership change that cannot
         * start yet, and with a positive index to a command that arrives before its predecessor.
         */
        NOT_LEADER,
        /** Nothing was appended, because the leader's backlog is too large. */
        OVERLOADED,
        /** Nothing was appended, because the leader's disk is full. */
        DISK_FULL,
        /** The request had no effect and never will, for the reason given in the result. */
        NOT_DONE,
        /** The entry was appended and may or may not commit. */
        UNKNOWN
    }

    public ProposalReply {
        Terms.check(term);
        Terms.checkIndex("index", index);
    }
}
