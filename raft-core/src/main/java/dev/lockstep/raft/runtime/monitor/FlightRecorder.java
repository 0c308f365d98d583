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

    /**
     * Returns whether a recording has ever been created. Without this check, the first event would
     * load Flight Recorder's metadata, which blocks an event loop for up to a second.
     */
    private static boolean isInUse() {
        return jdk.jfr.FlightRecorder.isInitialized();
    }

    public Span syncBegins() {
        return isInUse() ? FlightEvents.beginSync(node) : NO_SPAN;
    }

    @Override
    public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
        if (!isInUse()) {
            return;
        }
        if (role == Role.CANDIDATE) {
            FlightEvents.election(node, group, term);
        } else if (leader != null) {
            FlightEvents.leadership(node, group, term, leader);
        }
    }

    @Override
    public void snapshotTaken(GroupId group, LogPosition at) {
        snapshot(group, at, "taken");
    }

    @Override
    public void snapshotFailed(GroupId group, LogPosition at, Throwable cause) {
        snapshot(group, at, "failed: " + Throwables.text(cause));
    }

    @Override
    public void snapshotInstalled(GroupId group, LogPosition at) {
        snapshot(group, at, "installed");
    }

    @Override
    public void loopStalled(String loop, Duration since, String stack) {
        if (isInUse()) {
            FlightEvents.loopStall(node, loop, since, stack);
        }
    }

    private void snapshot(GroupId group, LogPosition at, String outcome) {
        if (isInUse()) {
            FlightEvents.snapshot(node, group, at, outcome);
        }
    }
}
