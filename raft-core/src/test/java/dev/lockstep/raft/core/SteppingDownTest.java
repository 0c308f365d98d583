package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import org.junit.jupiter.api.Test;

/** Proposals that reach a leader just as it learns of a later term. */
class SteppingDownTest {
    /** Such an entry would appear to come from the later term's leader (§3.5, log matching). */
    @Test
    void proposalRightAfterAHigherTermIsNotStampedWithIt() {
        CoreProbe probe = CoreProbe.settledLeader(3, 4);
        probe.step(new Event.Received(id(2), new HeartbeatReply(9, 1)));
        assertThat(probe.propose(7)).isEqualTo(Refusal.NO_LEADER);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(probe.core.last()).isEqualTo(at(4, 1));
    }

    @Test
    void proposalRightBeforeAHigherTermKeepsTheTermInWhichItWasMade() {
        CoreProbe probe = CoreProbe.settledLeader(3, 4);
        assertThat(probe.offer(Payload.of(7))).isNull();
        probe.step(new Event.Received(id(2), new HeartbeatReply(9, 1)));
        probe.drain();
        assertThat(probe.core.term()).isEqualTo(9);
        assertThat(probe.core.last()).isEqualTo(at(4, 2));
    }
}
