package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.OptionsInfo;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;

/**
 * Refuses a change after which one node's heartbeats would be too rare for another node's election
 * timeout. A node cannot check this, because it knows only its own options.
 */
final class HeartbeatCheck {
    private static final String HEARTBEAT = "heartbeat-interval";
    private static final String ELECTION = "election-timeout";
    private static final Map<String, ChronoUnit> UNITS =
            Map.of(
                    "ns",
                    ChronoUnit.NANOS,
                    "us",
                    ChronoUnit.MICROS,
                    "ms",
                    ChronoUnit.MILLIS,
                    "s",
                    ChronoUnit.SECONDS,
                    "m",
                    ChronoUnit.MINUTES,
                    "h",
                    ChronoUnit.HOURS);

    private HeartbeatCheck() {}

    /** Accepts a mismatch that exists already, so that the check does not prevent its repair. */
    static void verify(List<OptionsInfo> before, Map<String, OptionsInfo> changed) {
        for (OptionsInfo leader : before) {
            for (OptionsInfo follower : before) {
                OptionsInfo newLeader = changed.getOrDefault(leader.node(), leader);
                OptionsInfo newFollower = changed.getOrDefault(follower.node(), follower);
                for (String group : leader.groups().keySet()) {
                    if (follower.groups().containsKey(group)
                            && fits(leader, follower, group)
                            && !fits(newLeader, newFollower, group)) {
                        throw new CommandException(
                                Exit.REFUSED,
                                "group "
                                        + group
                                        + ": "
                                        + HEARTBEAT
                                        + " "
                                        + value(newLeader, group, HEARTBEAT)
                                        + " on "
                                        + leader.node()
                                        + " would be above a third of "
                                        + ELECTION
                                        + " "
                                        + value(newFollower, group, ELECTION)
                                        + " on "
                                        + follower.node()
                                        + ", which starts elections. No option was changed; change all nodes together");
                    }
                }
            }
        }
    }

    private static boolean fits(OptionsInfo leader, OptionsInfo follower, String group) {
        return duration(value(leader, group, HEARTBEAT))
                        .multipliedBy(3)
                        .compareTo(duration(value(follower, group, ELECTION)))
                <= 0;
    }

    private static String value(OptionsInfo node, String group, String key) {
        return node.groups()
                .getOrDefault(group, Map.of())
                .getOrDefault(key, node.values().getOrDefault(key, "0s"));
    }

    private static Duration duration(String text) {
        String number = text.replaceFirst("[a-z]+$", "");
        return Duration.of(
                Long.parseLong(number),
                UNITS.getOrDefault(text.substring(number.length()), ChronoUnit.NANOS));
    }
}
