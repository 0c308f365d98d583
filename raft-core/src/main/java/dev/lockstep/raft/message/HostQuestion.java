package dev.lockstep.raft.message;

import java.util.List;

/**
 * Probes a host that leads groups whose replicas on the sender are quiescent. One probe per
 * interval replaces the heartbeats of all those groups. The reply is a {@link HostAnswer}.
 *
 * @param claims a rotating sample of those groups, for the receiver to verify
 */
public record HostQuestion(List<LeaderClaim> claims) implements Message {
    public HostQuestion {
        claims = List.copyOf(claims);
    }

    @Override
    public long term() {
        return 0;
    }
}
