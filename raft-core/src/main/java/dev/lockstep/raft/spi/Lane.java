package dev.lockstep.raft.spi;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CheckCommands;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.SnapshotChunk;

/**
 * A class of traffic between two hosts, in descending order of priority. A transport keeps a
 * separate bounded queue per lane, so that bulk data neither delays small, urgent messages nor
 * causes their rejection.
 *
 * <p>Messages within a lane should stay in order. Messages in different lanes may overtake each
 * other; the protocol tolerates any reordering.
 */
public enum Lane {
    /** Votes, heartbeats, acknowledgements and other small messages. */
    CONTROL,

    /** Messages that carry commands or their responses. */
    LOG,

    /** Snapshot chunks. */
    SNAPSHOT;

    /** Returns the lane for a message. */
    public static Lane of(Message message) {
        if (message instanceof AppendEntries
                || message instanceof ForwardProposal
                || message instanceof ProposalReply
                || message instanceof CheckCommands
                || message instanceof EntryCopy) {
            return LOG;
        }
        return message instanceof SnapshotChunk || message instanceof CompressedChunk
                ? SNAPSHOT
                : CONTROL;
    }
}
