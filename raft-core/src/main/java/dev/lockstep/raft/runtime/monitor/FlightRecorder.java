package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Writes a host's events to JDK Flight Recorder.
 *
 * <p>This class is also loaded where {@code jdk.jfr} is absent. It must not name an event type,
 * because the bytecode verifier would load that type; only {@link FlightEvents} does.
 */
public final class FlightRecorder implements RaftListener {
    private static final Span NO_SPAN = batchSize -> {};

    private final String node;

    /** A log sync that is being timed. */
    @FunctionalInterface
    public interface Span {
        /** Ends the span, recording how many writes shared the sync. */
        void ends(int batchSize);
    }

    public FlightRecorder(NodeId node) {
        this.node = node.value();
    }

    /** Returns whether the runtime image includes {@code jdk.jfr}. */
    public static boolean isAvailable() {
        return ModuleLayer.boot().findModule("jdk.jfr").isPresent();
    }

    public static Span noSync() {
        return NO_SPAN;
    }

    public Span syncBegins() {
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
    public void snapshotFailed(GroupId group, LogPosition at, Throwable cause) {
        FlightEvents.snapshot(node, group, at, "failed: " + Throwables.text(cause));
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
