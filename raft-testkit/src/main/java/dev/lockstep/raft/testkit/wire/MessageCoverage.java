package dev.lockstep.raft.testkit.wire;

import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.HostAnswer;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.testkit.engine.Sometimes;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Counts the coverage conditions that are visible in messages. */
public final class MessageCoverage implements Consumer<Envelope> {
    private final Sometimes sometimes;

    public MessageCoverage(Sometimes sometimes) {
        this.sometimes = sometimes;
    }

    @Override
    public void accept(Envelope envelope) {
        String condition = conditionOf(envelope.message());
        if (condition != null) {
            sometimes.hit(condition);
        }
    }

    private static @Nullable String conditionOf(Message message) {
        return switch (message) {
            case VoteReply reply -> reply.granted() ? null : "vote refused";
            case PreVoteReply reply -> reply.granted() ? null : "pre-vote refused";
            case ReadIndexReply reply -> reply.granted() ? null : "read refused, to be asked again";
            case ProposalReply reply ->
                    reply.outcome() == ProposalReply.Outcome.DONE
                            ? null
                            : "forwarded proposal ends as " + reply.outcome();
            case RequestVote request -> request.transfer() ? "campaign for a transfer" : null;
            case SleepReply reply when reply.attempt() == 0 -> "follower wakes its leader";
            case HostAnswer answer when !answer.wrong().isEmpty() ->
                    "sleeper is told that nobody leads it from there";
            case AppendRejected _ -> "append rejected";
            case ForwardProposal _ -> "proposal forwarded";
            case TimeoutNow _ -> "leader asked for a transfer";
            default -> null;
        };
    }
}
