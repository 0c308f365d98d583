package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.ELECTION_NANOS;
import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.diskOf;
import static dev.lockstep.raft.core.CoreProbe.entries;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.HeartbeatReply;
import org.junit.jupiter.api.Test;

/** Loads from disk, and events that happen while a load is pending. */
class LoadingTest {
    @Test
    void lateAcknowledgementWhileEntriesAreLoadedDoesNotStopReplication() {
        CoreProbe leader = CoreProbe.recover(OPTIONS, diskOf(1, entries(1, 1, 20)));
        leader.elect();
        leader.effects();
        leader.receive(2, new AppendRejected(2, 20, at(1, 4)));
        assertThat(leader.effects(Effect.Load.class))
                .containsExactly(new Effect.Load(5, OPTIONS.maxAppendBytes()));
        leader.sent();
        leader.event(new Event.Loaded(5, entries(1, 5, 9)));
        assertThat(leader.sentTo(2, AppendEntries.class)).hasSize(1);

        // The follower's disk is slow, so the leader retransmits before the response arrives.
        leader.passTime(ELECTION_NANOS / 2);
        leader.receive(2, new HeartbeatReply(2, 0));
        assertThat(leader.effects(Effect.Load.class))
                .contains(new Effect.Load(5, OPTIONS.maxAppendBytes()));
        leader.receive(2, new AppendAccepted(2, 9));
        leader.event(new Event.Loaded(5, entries(1, 5, 9)));

        assertThat(leader.effects(Effect.Load.class))
                .containsExactly(new Effect.Load(10, OPTIONS.maxAppendBytes()));
        leader.sent();
        leader.event(new Event.Loaded(10, entries(1, 10, 20)));
        assertThat(leader.sentTo(2, AppendEntries.class)).isNotEmpty();
    }
}
