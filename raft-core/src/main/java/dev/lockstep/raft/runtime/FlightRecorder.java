package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Writes a host's events to JDK Flight Recorder.
 *
 * <p>This class is also loaded where {@code jdk.jfr} is absent. It must not name an event type,
 * because the bytecode verifier would load that type; only {@link FlightEvents} does.
 */
final class FlightRecorder implements RaftListener {
    private static final Span NO_SPAN = together -> {};

    private final String node;

    /** Something that takes time. */
    @FunctionalInterface
    interface Span {
        /**
         * @param together how many shared it
         */
        void ends(int together);
    }

    FlightRecorder(NodeId node) {
        this.node = node.value();
    }

    /** A runtime image may lack it. */
    static boolean isPossible() {
        return ModuleLayer.boot().findModule("jdk.jfr").isPresent();
    }

    static Span noSync() {
        return NO_SPAN;
    }

    Span syncBegins() {
        return FlightEvents.beginSync(node);
    }

    @Override
    public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
        if (role == Role.CANDIDATE) {
            FlightEvents.election(node, group, term);
        } else if (leader != null) {
            FlightEvents.leadership(node, group, term, leader);
        }
    }

    @Override
    public void snapshotTaken(GroupId group, LogPosition at) {
        FlightEvents.snapshot(node, group, at, "taken");
    }

    @Override
    public void snapshotFailed(GroupId group, LogPosition at, Throwable why) {
        FlightEvents.snapshot(node, group, at, "failed: " + Thrown.text(why));
    }

    @Override
    public void snapshotInstalled(GroupId group, LogPosition at) {
        FlightEvents.snapshot(node, group, at, "installed");
    }

    @Override
    public void loopStalled(String loop, Duration since, String stack) {
        FlightEvents.loopStall(node, loop, since, stack);
    }
}
