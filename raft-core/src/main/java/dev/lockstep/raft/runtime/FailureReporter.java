package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.runtime.loop.HostFailure;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.opening.HostGroups;
import dev.lockstep.raft.spi.RaftListener;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Tells the application that a JVM error has stopped the host: through the groups' status, the log,
 * the listener and every unfinished future. May be run again if it runs out of memory.
 */
final class FailureReporter implements Runnable {
    private static final Logger LOG = Loggers.of(FailureReporter.class);

    private final NodeId node;
    private final FailStop failStop;
    private final HostGroups groups;
    private final RaftListener listener;
    private final Runnable whenHalted;

    /** Creates a reporter. {@code whenHalted} runs before any callback of a future can block. */
    FailureReporter(
            NodeId node,
            FailStop failStop,
            HostGroups groups,
            RaftListener listener,
            Runnable whenHalted) {
        this.node = node;
        this.failStop = failStop;
        this.groups = groups;
        this.listener = listener;
        this.whenHalted = whenHalted;
    }

    @Override
    public void run() {
        HostFailure failure = Objects.requireNonNull(failStop.failure());
        try {
            List<GroupHandle> open = groups.close();
            NotDone refusal = failure.notDone();
            for (GroupHandle group : open) {
                group.lifecycle().abort(failure.fault(), refusal);
            }
            Throwables.log(LOG, Level.ERROR, "{}: {}", node, failure.fault(), failure.cause());
            for (GroupHandle group : open) {
                group.lifecycle().announceAbort(failure.fault(), listener);
            }
        } finally {
            whenHalted.run();
            failStop.calls().abortAll(failure);
        }
    }
}
