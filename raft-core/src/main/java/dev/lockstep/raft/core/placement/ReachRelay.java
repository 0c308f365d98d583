package dev.lockstep.raft.core.placement;

import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/** Responds to and relays the probes of a leader's {@link ReachSurvey}. It keeps no state. */
public final class ReachRelay {
    private ReachRelay() {}

    /** Handles a probe on a replica that does not lead. */
    public static void onProbe(
            ReplicaId self,
            @Nullable ReplicaId leader,
            Membership membership,
            Outbox outbox,
            ReplicaId from,
            ReachProbe probe) {
        ReplicaId member = membership.on(probe.member());
        if (probe.response()) {
            if (leader != null && from.equals(member)) {
                outbox.send(leader, probe);
            }
        } else if (probe.member().equals(self.node())) {
            outbox.send(from, new ReachProbe(probe.member(), true));
        } else if (member != null && from.equals(leader)) {
            outbox.send(member, probe);
        }
    }
}
