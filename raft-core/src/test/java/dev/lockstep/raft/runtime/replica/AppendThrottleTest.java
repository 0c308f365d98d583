package dev.lockstep.raft.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AppendThrottleTest {
    private static final ReplicaId SELF = new ReplicaId(NodeId.of("n1"), new UUID(1, 1));
    private static final ReplicaId LEADER = new ReplicaId(NodeId.of("n2"), new UUID(2, 2));
    private static final long COMMIT = 500;

    private final CoreLoop loop =
            RecordingTransport.coreLoop(Clock.SYSTEM, new ArrayList<>(), RaftMetrics.NONE);

    static RaftCore follower() {
        var founding =
                new Founding(new UUID(3, 3), Membership.ofVoters(List.of(SELF, LEADER)), true);
        var recovered =
                new RecoveredReplica(
                        SELF,
                        founding,
                        HardState.INITIAL,
                        null,
                        LogPosition.ZERO,
                        List.of(),
                        0,
                        0,
                        List.of());
        var core =
                new RaftCore(
                        recovered,
                        List.of(SELF.node(), LEADER.node()),
                        RaftOptions.defaults(),
                        1,
                        0);
        core.step(0, 0, emptyAppend(LogPosition.ZERO));
        return core;
    }

    private static Event emptyAppend(LogPosition previous) {
        return new Event.Received(LEADER, new AppendEntries(1, previous, List.of(), COMMIT));
    }

    @Test
    void droppedEntriesAreRequestedOnceMemoryIsFree() {
        RaftCore core = follower();
        var turn = RecordingTransport.turn(loop, "g");
        var throttle = new AppendThrottle(core, new ReplicaMemory(core, loop, turn));
        MemoryBudget.Account others = loop.budget().account(MemoryUse.LOG);
        others.charge(loop.budget().limitBytes());
        while (loop.budget().account(MemoryUse.LOG).tryCharge(64 << 10)) {} // empties the pool
        loop.logMemory().addFollowerBytes(loop.budget().limitBytes());
        var entry = new Entry(1, 1, EntryKind.COMMAND, 0, Payload.wrap(new byte[64 << 10]));
        List<Event> events = new ArrayList<>();

        assertThat(
                        throttle.drops(
                                LEADER,
                                new AppendEntries(1, LogPosition.ZERO, List.of(entry), COMMIT)))
                .isTrue();
        throttle.resume(events::add);
        assertThat(events).isEmpty();

        others.close();
        throttle.resume(events::add);

        // With a lower commit index, a lagging follower would count as caught up.
        assertThat(events)
                .containsExactly(emptyAppend(LogPosition.ZERO), emptyAppend(entry.position()));
        assertThat(throttle.isWaiting()).isFalse();
    }
}
