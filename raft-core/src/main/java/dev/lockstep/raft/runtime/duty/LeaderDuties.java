package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.autopilot.AutopilotPolicy;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the jobs that a replica does by itself while it leads. To add one, implement {@link Duty}
 * and list it in {@link #start}. Confined to the core loop.
 */
public final class LeaderDuties {
    private final Leadership leader;
    private final Applier applier;
    private final StatusPublisher publisher;

    /** Null unless the autopilot is on. It outlives a term, because it remembers former members. */
    private final @Nullable AutopilotPolicy autopilot;

    /** Empty unless this replica leads. */
    private List<Duty> duties = List.of();

    /** The term in which this replica leads, or 0. */
    private long term;

    private long deadlineNanos = Duty.NEVER;

    public LeaderDuties(
            Leadership leader,
            Applier applier,
            StatusPublisher publisher,
            @Nullable AutopilotPolicy autopilot) {
        this.leader = leader;
        this.applier = applier;
        this.publisher = publisher;
        this.autopilot = autopilot;
    }

    private List<Duty> start() {
        List<Duty> all = new ArrayList<>();
        all.add(new CommandScheduler(leader, applier, term));
        all.add(new Enabler(leader, applier));
        all.add(new SessionExpiry(leader, applier));
        all.add(new SessionQuota(leader, applier.sessionMemory()));
        all.add(new ComparisonSchedule(leader, applier));
        if (autopilot != null) {
            all.add(new Autopilot(leader, autopilot, publisher));
        }
        return List.copyOf(all);
    }

    /** Starts or stops the duties. {@code leadingTerm} is 0 if this replica does not lead. */
    public void leadershipChanged(long leadingTerm) {
        if (leadingTerm != term) {
            duties.forEach(Duty::stop);
            term = leadingTerm;
            duties = term == 0 ? List.of() : start();
            deadlineNanos = Duty.NEVER;
        }
    }

    /** Runs the duties, unless the core has stopped leading in this turn. */
    public void run(long nowNanos) {
        CoreStatus core = leader.core();
        deadlineNanos = Duty.NEVER;
        for (int i = 0;
                i < duties.size() && core.role() == Role.LEADER && core.term() == term;
                i++) {
            deadlineNanos = Math.min(deadlineNanos, duties.get(i).run(nowNanos));
        }
    }

    /** Returns when the replica must wake for a duty, or {@code Long.MAX_VALUE}. */
    public long deadlineNanos() {
        return deadlineNanos;
    }

    public void peerConnected() {
        duties.forEach(Duty::peerConnected);
    }

    public void configurationChanged(Configuration configuration) {
        if (autopilot != null) {
            autopilot.configurationChanged(configuration);
        }
    }
}
