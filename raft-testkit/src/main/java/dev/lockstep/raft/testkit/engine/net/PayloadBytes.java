package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.EntryKind;

/** Counts the command and snapshot bytes that a message replicates or forwards. */
final class PayloadBytes {
    private PayloadBytes() {}

    static long of(Message message) {
        if (message instanceof AppendEntries append) {
            return append.entries().stream()
                    .filter(entry -> entry.kind() != EntryKind.CONFIGURATION)
                    .mapToLong(entry -> entry.payload().size())
                    .sum();
        }
        if (message instanceof ForwardProposal proposal) {
            return proposal.payload().size();
        }
        if (message instanceof CompressedChunk chunk) {
            return chunk.deflated().size();
        }
        return message instanceof SnapshotChunk chunk ? chunk.bytes().size() : 0;
    }
}
