package dev.lockstep.raft.message;

import java.util.List;

/**
 * Replies to a {@link HostQuestion}, showing that the sending host is alive.
 *
 * @param boot the sender's boot number
 * @param bootNonce the sender's boot nonce; a change means that all of its replicas have restarted
 * @param wrong the claims for which the sender does not lead that group in that term
 */
public record HostAnswer(long boot, long bootNonce, List<LeaderClaim> wrong) implements Message {
    public HostAnswer {
        wrong = List.copyOf(wrong);
    }

    @Override
    public long term() {
        return 0;
    }
}
