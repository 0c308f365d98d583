package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import dev.lockstep.raft.runtime.options.OptionsSource;
import dev.lockstep.raft.runtime.time.LogClockSync;
import java.util.List;
import org.slf4j.Logger;

/**
 * Delivers events to one core, with the time and with the timer events that are due. Every event
 * passes through this class; the parts of a replica read the core, append proposals and drain
 * effects directly. Confined to the core loop unless noted.
 */
public final class CoreDriver implements OptionsSource {
    private static final Logger LOG = Loggers.of(CoreDriver.class);

    private final RaftCore core;
    private final GroupContext context;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final LogClockSync logTime;
    private final AnnouncedRole announced = new AnnouncedRole();
    private final ReplicaQuiescence quiescence;
    private RaftOptions options;
    private boolean closed;

    /** Whether {@link SharedAccounts#followersBesideWitness} counts this replica. */
    private boolean counted;

    /** Whether an event other than a write has occurred since the last housekeeping. */
    private boolean isTickDue = true;

    // The latest reading of both clocks.
    private long clockNanos;
    private long clockWallMillis;

    /**
     * Whether steps reuse that reading, as the tasks of a turn do. Each was queued before the
     * reading, so no promise to a leader starts too early, and a timer or a stall is at worst
     * noticed at the next reading. Read requests are offered after the tasks, and never share one.
     */
    private boolean sharesClocks;

    public CoreDriver(
            RaftCore core,
            GroupContext context,
            LogClockSync logTime,
            StatusPublisher publisher,
            ReplicaQuiescence.Connections connections,
            RaftOptions options) {
        this.core = core;
        this.context = context;
        this.loop = context.coreLoop();
        this.turn = context.turn();
        this.logTime = logTime;
        this.options = options;
        this.quiescence =
                new ReplicaQuiescence(context.group(), this, loop, publisher, connections);
    }

    public RaftCore core() {
        return core;
    }

    public AnnouncedRole announced() {
        return announced;
    }

    public ReplicaQuiescence quiescence() {
        return quiescence;
    }

    /** Returns the options that the core has. The context learns of a change earlier. */
    @Override
    public RaftOptions options() {
        return options;
    }

    public void changeOptions(RaftOptions next) {
        options = next;
        step(new Event.OptionsChanged(next));
    }

    /** Returns whether the replica must send no more messages. */
    public boolean isStopped() {
        return closed || core.fault() != null;
    }

    public boolean isClosed() {
        return closed;
    }

    /** Ignores all further events. */
    public void close() {
        closed = true;
        quiescence.unregister();
        updateFollowerCount();
    }

    private void updateFollowerCount() {
        if (counted != (!closed && core.followsBesideWitness())) {
            counted = !counted;
            loop.shared().followersBesideWitness().addAndGet(counted ? 1 : -1);
        }
    }

    // ---- events ----

    /** Delivers an event, and schedules the turn that runs its effects. */
    public void step(Event event) {
        stepAt(nowNanos(), event);
    }

    /** Delivers an event in the group's next turn. Thread-safe. */
    public void post(Event event) {
        turn.post(() -> step(event));
    }

    /** Starts a batch of proposals, at the time of {@link #startDrain}. */
    public void startProposing() {
        stepAt(clockNanos, Event.Proposing.INSTANCE);
    }

    private void stepAt(long now, Event event) {
        if (closed) {
            return;
        }
        try {
            long logMillis = logTime.advance(now, clockWallMillis);
            if (wakeNanos() > now && isWrite(event) && !hostStalled(now)) {
                core.step(now, clockWallMillis, logMillis, event);
                isTickDue |= !announced.matches(core);
            } else {
                isTickDue = true;
                core.controls().sharesLeadership(loop.shared().followersBesideWitness().get() > 0);
                stepWithTimers(now, clockWallMillis, logMillis, event);
                updateFollowerCount();
            }
        } catch (Throwable e) {
            haltOnBug(e);
        }
        quiescence.update();
        turn.schedule();
    }

    /** Returns whether the event is part of every write. */
    private static boolean isWrite(Event event) {
        if (event instanceof Event.Received received) {
            Message message = received.message();
            return message instanceof AppendEntries
                    || message instanceof AppendAccepted
                    || message instanceof ForwardProposal;
        }
        return event instanceof Event.Proposing
                || event instanceof Event.Applied
                || event instanceof Event.Persisted;
    }

    private void stepWithTimers(long now, long wallMillis, long logMillis, Event event) {
        if (wakeNanos() <= now
                || (event instanceof Event.Received received
                        && received.message() instanceof RequestPreVote)) {
            updateSlowdown(now);
            for (Event.SlowLink link : slowLinks(now)) {
                core.step(now, wallMillis, link);
            }
        }
        if (hostStalled(now)) {
            core.step(now, wallMillis, logMillis, new Event.ProcessPaused());
        }
        core.step(now, wallMillis, logMillis, event);
        // After the event, which may be the response that keeps the leader from stepping down at
        // this heartbeat.
        if (core.role() == Role.LEADER && wakeNanos() <= now) {
            core.step(now, wallMillis, logMillis, Event.HeartbeatDue.INSTANCE);
        }
    }

    /**
     * Halts this group, and no other, after a bug. The core has lost effects, so no later effect
     * may run.
     */
    public void haltOnBug(Throwable bug) {
        JvmErrors.rethrow(bug);
        Fault fault =
                new Fault(
                        Fault.Code.BUG,
                        "group "
                                + context.group()
                                + " on "
                                + core.self()
                                + " stopped after an internal error: "
                                + Throwables.text(bug)
                                + ". Acknowledged writes are safe. Please report this with the log output.");
        readClocks();
        isTickDue = true;
        core.step(clockNanos, clockWallMillis, new Event.Failed(fault));
        context.log()
                .error(
                        LOG,
                        "Group {} on {} stopped after an internal error",
                        context.group(),
                        core.self(),
                        bug);
    }

    /** Shows the core's indexes in the status before the turn ends. */
    public void publishIndexes() {
        if (!closed) {
            context.view().updateIndexes(core);
        }
    }

    public boolean isTickDue() {
        return isTickDue;
    }

    public void tickDue(boolean isDue) {
        isTickDue = isDue;
    }

    // ---- time ----

    /** Returns the time of the current event; see {@link #sharesClocks}. */
    public long nowNanos() {
        if (!sharesClocks) {
            readClocks();
            sharesClocks = turn.runsTasks();
        }
        return clockNanos;
    }

    /** Ends the sharing of a reading, and returns a new one. */
    public long startDrain() {
        sharesClocks = false;
        readClocks();
        return clockNanos;
    }

    /** Returns the wall clock at the latest reading. */
    public long wallMillis() {
        return clockWallMillis;
    }

    /** Returns the log time at the latest reading. It does not advance the log's clock. */
    public long logMillis() {
        return logTime.clock().millisAt(clockNanos);
    }

    public void updateSlowdown(long now) {
        core.controls().slowdown(loop.delays().slowdown(core, context.view().configuration(), now));
    }

    /** Reads both clocks together, or the time between the readings would count as an offset. */
    private void readClocks() {
        clockNanos = loop.clock().nanoTime();
        clockWallMillis = loop.clock().wallMillis();
    }

    public List<Event.SlowLink> slowLinks(long now) {
        return loop.failureDetector().links().slowLinks(loop.peers().states().keySet(), now);
    }

    /** Returns whether this host has stalled, so that messages from peers may still be unread. */
    private boolean hostStalled(long now) {
        // Stretched, or a starved follower would take every timer for a pause and never campaign.
        long timeout = core.slowdown() * options.electionTimeout().toNanos() / 2;
        long deadline = core.deadlineNanos();
        return deadline <= now - timeout
                || (loop.timerBarrier().isTransportStalled(now, timeout)
                        && (core.role() == Role.LEADER || deadline <= now));
    }

    /**
     * Returns the core's deadline, rounded down on a leader to a multiple of the heartbeat
     * interval. All leaders then wake the loop once per interval, and their heartbeats to a peer
     * are sent together.
     */
    public long wakeNanos() {
        long deadline = core.deadlineNanos();
        if (core.role() != Role.LEADER || deadline == RaftCore.NO_DEADLINE) {
            return deadline;
        }
        long interval = options.heartbeatInterval().toNanos();
        return Math.floorDiv(deadline, interval) * interval;
    }
}
