package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import java.time.Duration;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Enabled;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Threshold;
import jdk.jfr.Timespan;

/** The JDK Flight Recorder event types. Each is disabled unless a recording enables it by name. */
final class FlightEvents {
    private FlightEvents() {}

    static FlightRecorder.Span beginSync(String node) {
        LogSync sync = new LogSync(node);
        sync.begin();
        return sync;
    }

    static void election(String node, GroupId group, long term) {
        Election election = new Election();
        election.term = term;
        commit(election, node, group.name());
    }

    static void leadership(String node, GroupId group, long term, NodeId leader) {
        Leadership leadership = new Leadership();
        leadership.term = term;
        leadership.leader = leader.value();
        commit(leadership, node, group.name());
    }

    static void snapshot(String node, GroupId group, LogPosition at, String outcome) {
        Snapshot snapshot = new Snapshot();
        snapshot.outcome = outcome;
        snapshot.term = at.term();
        snapshot.index = at.index();
        commit(snapshot, node, group.name());
    }

    static void loopStall(String node, String loop, Duration since, String stack) {
        LoopStall stall = new LoopStall();
        stall.loop = loop;
        stall.stalled = since.toNanos();
        stall.stack = stack;
        commit(stall, node, "");
    }

    private static void commit(HostEvent event, String node, String group) {
        event.node = node;
        event.group = group;
        event.commit();
    }

    /** Common fields. Stack traces are off because they would show only the reporting loop. */
    @Category("Lockstep")
    @Enabled(false)
    @StackTrace(false)
    abstract static class HostEvent extends Event {
        @Label("Node")
        String node = "";

        @Label("Group")
        String group = "";
    }

    @Name("dev.lockstep.Election")
    @Label("Election")
    @Description("A replica on this host started an election in a new term")
    @Enabled(false)
    static final class Election extends HostEvent {
        @Label("Term")
        long term;
    }

    @Name("dev.lockstep.Leadership")
    @Label("Leadership")
    @Description("A replica on this host learned of a leader")
    @Enabled(false)
    static final class Leadership extends HostEvent {
        @Label("Term")
        long term;

        @Label("Leader")
        String leader = "";
    }

    @Name("dev.lockstep.Snapshot")
    @Label("Snapshot")
    @Description("A snapshot was taken, failed, or was installed")
    @Enabled(false)
    static final class Snapshot extends HostEvent {
        @Label("Outcome")
        String outcome = "";

        @Label("Term")
        long term;

        @Label("Index")
        long index;
    }

    @Name("dev.lockstep.LoopStall")
    @Label("Loop stall")
    @Description("An event loop on this host is blocked")
    @Enabled(false)
    static final class LoopStall extends HostEvent {
        @Label("Loop")
        String loop = "";

        @Label("Stalled for")
        @Timespan(Timespan.NANOSECONDS)
        long stalled;

        @Label("Thread stack")
        String stack = "";
    }

    /** A slow log sync. A recording's settings can override the threshold. */
    @Name("dev.lockstep.LogSync")
    @Label("Slow sync")
    @Description("A log append and sync exceeded the threshold")
    @Category("Lockstep")
    @Enabled(false)
    @StackTrace(false)
    @Threshold("20 ms")
    static final class LogSync extends Event implements FlightRecorder.Span {
        @Label("Node")
        final String node;

        @Label("Writes in the batch")
        int writes;

        LogSync(String node) {
            this.node = node;
        }

        @Override
        public void ends(int batchSize) {
            end();
            if (shouldCommit()) {
                writes = batchSize;
                commit();
            }
        }
    }
}
