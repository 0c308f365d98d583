package dev.lockstep.raft.message;

/** A protocol message between replicas or hosts. {@code lockstep.proto} defines the wire format. */
public sealed interface Message
        permits FoundingState,
                RequestPreVote,
                PreVoteReply,
                RequestVote,
                VoteReply,
                AppendEntries,
                AppendAccepted,
                AppendRejected,
                Heartbeat,
                HeartbeatReply,
                RequestReadIndex,
                ReadIndexReply,
                ForwardProposal,
                ProposalReply,
                RequestChange,
                CountCopies,
                Resignation,
                ReplicaClosed,
                ReachProbe,
                TimeoutNow,
                InstallSnapshot,
                InstallPosition,
                FetchSnapshot,
                SnapshotChunk,
                CompressedChunk,
                FetchEntry,
                EntryCopy,
                RequestSleep,
                SleepReply,
                HostQuestion,
                HostAnswer,
                RequestLogTime,
                LogTimeReply,
                RequestAttributes,
                AttributesReply,
                StateReport,
                StateVerdict {
    /** Returns the sender's term, or 0 for a message that is independent of terms. */
    long term();
}
