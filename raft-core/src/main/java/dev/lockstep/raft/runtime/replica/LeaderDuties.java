package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.SessionExpiry;
import dev.lockstep.raft.runtime.time.LogClockSync;
import org.jspecify.annotations.Nullable;

/**
 * Starts the entries that a leader proposes by itself: scheduled commands, session expiries and
 * state comparisons. Confined to the core loop.
 */
final class LeaderDuties {
    private final CoreDriver driver;
    private final GroupContext context;
    private final ReplicaProposals proposals;
    private final Applier applier;
    private final LogClockSync logTime;

    /** Null unless the state machine has a hasher. */
    private final @Nullable ComparisonSchedule comparisons;

    /** Null until this replica has led. */
    private @Nullable SessionExpiry sessionExpiry;

    /** Null unless this replica leads. */
    private @Nullable CommandScheduler scheduler;

    /** When the next {@link #tick} is needed. */
    private long tickNanos = Long.MAX_VALUE;

    LeaderDuties(
            CoreDriver driver,
            GroupContext context,
            ReplicaProposals proposals,
            Applier applier,
            LogClockSync logTime,
            @Nullable ComparisonSchedule comparisons) {
        this.driver = driver;
        this.context = context;
        this.proposals = proposals;
        this.applier = applier;
        this.logTime = logTime;
        this.comparisons = comparisons;
    }

    void roleChanged(boolean leads, long term) {
        if (leads && sessionExpiry == null) {
            sessionExpiry = new SessionExpiry(driver, applier, this::proposeExpiry);
        }
        if (sessionExpiry != null) {
            sessionExpiry.leads(leads, context.clock().nanoTime());
        }
        if (!leads) {
            scheduler = null;
            applier.followSchedule(null);
            tickNanos = Long.MAX_VALUE;
        } else if (scheduler == null || scheduler.term() != term) {
            scheduler = new CommandScheduler(driver, context, proposals, applier, term);
            applier.followSchedule(scheduler.newReader());
        }
    }

    private void proposeExpiry(Payload expire) {
        context.turn().post(() -> proposals.proposeAsLeader(EntryKind.SESSION, expire));
    }

    /**
     * Proposes a scheduled command that is due. Called in every turn, because writes set timers.
     */
    void runSchedule(long now) {
        if (scheduler != null) {
            // Only reads the clock: advancing it at a time before the newest entry makes it jump.
            scheduler.drain(now, logTime.clock().millisAt(now));
        }
    }

    void tick(long now, long logMillis) {
        RaftCore core = driver.core();
        tickNanos = Long.MAX_VALUE;
        if (driver.announced().leads() && sessionExpiry != null) {
            sessionExpiry.drain(now, logMillis, core.appliedIndex());
            tickNanos = sessionExpiry.deadlineNanos();
        }
        if (comparisons != null && core.role() == Role.LEADER) {
            comparisons.drain(now, driver.options());
            tickNanos = Math.min(tickNanos, comparisons.deadlineNanos());
        }
    }

    /** Returns when the replica must wake for a duty, or {@code Long.MAX_VALUE}. */
    long deadlineNanos() {
        return scheduler == null ? tickNanos : Math.min(tickNanos, scheduler.deadlineNanos());
    }

    void peerConnected() {
        if (comparisons != null) {
            comparisons.peerConnected();
        }
    }
}
