package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.SuppliedClock;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.ArrayList;

/** A group without a replica, whose idle loops run only when the test says so. */
public final class RacingGroup {
    public final ManualLoop coreLoop = new ManualLoop();
    public final GroupContext context;

    public RacingGroup() {
        GroupId group = GroupId.of("g");
        Clock clock = new SuppliedClock(() -> 0);
        CoreLoop core = RecordingTransport.coreLoop(clock, new ArrayList<>(), RaftMetrics.NONE);
        core.start("core", coreLoop, null);
        coreLoop.runAll();
        ManualLoop apply = new ManualLoop();
        ApplyQueue queue =
                new ApplyLoops(name -> apply, 1, new QueryLoops(name -> apply, 1), clock)
                        .queue(group);
        context =
                new GroupContext(
                        group,
                        core,
                        RaftOptions.defaults(),
                        queue,
                        new Callbacks(Runnable::run, null),
                        false,
                        1);
    }
}
