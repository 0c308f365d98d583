package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import java.util.concurrent.Executor;

/** A group without a replica, for tests of its event feed. */
public record DetachedGroup(
        GroupId group,
        Callbacks callbacks,
        CoreScheduler coreLoop,
        GroupView view,
        boolean inApplyQueue)
        implements PendingCall.Group {
    public DetachedGroup(Executor completionLoop) {
        this(
                GroupId.of("events"),
                new Callbacks(completionLoop, null),
                null,
                new GroupView(),
                false);
    }

    @Override
    public GroupLogger log() {
        return RecordingTransport.coreLoop().log(group, view);
    }
}
