package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.TimerStatus;
import dev.lockstep.raft.spi.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Reports the groups that this host leads and whose timers are overdue. */
public final class TimerCheck {
    private static final String NAME = "timers";

    /** One and a half of the scheduler's longest pauses, so that one failure raises no alarm. */
    private static final long TOLERATED_MILLIS = 15_000;

    private record Overdue(String group, long millis, TimerStatus status) {}

    private TimerCheck() {}

    /** Returns one finding for all groups, with the cause in the one that has waited longest. */
    public static HostFinding run(Map<String, GroupView> groups, Clock clock) {
        List<Overdue> overdue = new ArrayList<>();
        groups.forEach(
                (name, view) -> {
                    TimerStatus status = view.timers();
                    long millis = status.overdueMillis(view.logTimeMillis(clock));
                    if (millis > TOLERATED_MILLIS) {
                        overdue.add(new Overdue(name, millis, status));
                    }
                });
        if (overdue.isEmpty()) {
            return HostFinding.ok(NAME, "no scheduled work is late");
        }
        overdue.sort(Comparator.comparingLong(Overdue::millis).reversed());
        Overdue worst = overdue.get(0);
        return HostFinding.warning(
                        NAME,
                        "timers are overdue in "
                                + Phrases.groups(overdue.stream().map(Overdue::group).toList())
                                + ", by "
                                + Phrases.duration((double) worst.millis())
                                + (overdue.size() == 1 ? "" : " in " + worst.group())
                                + ": "
                                + Objects.requireNonNullElse(
                                        worst.status().obstacle(),
                                        "scheduled commands are not applied as fast as they become due"),
                        "If the command is held back, finish or roll back the deploy. Otherwise see this"
                                + " node's log and other findings, and fix the state machine or let each"
                                + " command handle more deadlines.")
                .inGroup(worst.group());
    }
}
