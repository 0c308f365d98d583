package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.Role;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Announcements of a replica without a vote. */
class NonMemberAnnouncerTest {
    private static CoreProbe follower(Membership membership) {
        Founding founding = new Founding(new UUID(9, 9), membership, true);
        SimDisk disk = new SimDisk(founding, new HardState(3, null), List.of());
        return CoreProbe.recover(id(1), disk, List.of(id(2).node(), id(3).node()));
    }

    private static CoreProbe nonMember() {
        return follower(Membership.ofVoters(List.of(id(2), id(3))));
    }

    private static int announcements(CoreProbe probe) {
        probe.syncAll();
        return probe.sentTo(id(2).node(), FoundingState.class).size();
    }

    @Test
    void nonMemberAnnouncesItselfOncePerElectionTimeout() {
        CoreProbe nonMember = nonMember();
        nonMember.event(Event.Wake.INSTANCE);
        assertThat(announcements(nonMember)).isEqualTo(1);
        nonMember.event(Event.Wake.INSTANCE);
        assertThat(announcements(nonMember)).as("too early").isZero();
        assertThat(nonMember.core.deadlineNanos()).isEqualTo(nonMember.now() + ELECTION_NANOS);
        nonMember.passDeadlines(1);
        assertThat(announcements(nonMember)).isEqualTo(1);
    }

    @Test
    void nonMemberAnnouncesItselfAtOnceOnReconnection() {
        CoreProbe nonMember = nonMember();
        nonMember.event(Event.Wake.INSTANCE);
        assertThat(announcements(nonMember)).isEqualTo(1);
        nonMember.event(new Event.Connected(id(2).node()));
        assertThat(announcements(nonMember)).isEqualTo(1);
    }

    /** It may have been removed without having learned of it. */
    @Test
    void learnerWithoutALeaderAnnouncesItself() {
        CoreProbe learner =
                follower(new Membership(List.of(id(2), id(3)), List.of(), List.of(id(1))));
        learner.event(Event.Wake.INSTANCE);
        assertThat(announcements(learner)).isZero();
        learner.passDeadlines(1); // its election timer runs out
        assertThat(announcements(learner)).isEqualTo(1);
        assertThat(learner.core.role()).isEqualTo(Role.FOLLOWER);
        learner.event(Event.Wake.INSTANCE);
        assertThat(announcements(learner)).as("the timer restarts").isZero();
    }
}
