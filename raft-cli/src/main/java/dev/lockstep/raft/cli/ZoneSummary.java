package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ZoneRisk;
import dev.lockstep.raft.admin.api.ZoneSafety;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lines of {@code status} on the loss of a zone. */
final class ZoneSummary {
    private static final int MAX_NAMED = 5;

    private ZoneSummary() {}

    /** Returns no line if no node names a zone. */
    static List<String> lines(@Nullable ZoneSafety zones) {
        if (zones == null) {
            return List.of();
        }
        return zones.survives()
                ? List.of("Every group would survive the loss of any one zone.")
                : zones.risks().stream().map(ZoneSummary::line).toList();
    }

    private static String line(ZoneRisk risk) {
        int count = risk.groups().size();
        return (count == 1 ? "Group " : "Groups ")
                + String.join(", ", risk.groups().subList(0, Math.min(count, MAX_NAMED)))
                + (count > MAX_NAMED ? " and " + (count - MAX_NAMED) + " more " : " ")
                + risk.reason()
                + ".";
    }
}
