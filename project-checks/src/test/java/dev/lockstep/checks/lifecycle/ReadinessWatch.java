package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.fail;

import dev.lockstep.raft.node.RaftHost;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** Checks that healthy hosts stay ready, except while one of their groups has reason to elect. */
final class ReadinessWatch {
    /** Enough to detect a dead leader, and for a split vote. */
    private static final Duration ELECTION = Duration.ofSeconds(5);

    private final boolean simulated;
    private final Map<String, RaftHost> healthy = new TreeMap<>();
    private final Map<String, Duration> electsUntil = new HashMap<>();
    private Duration now = Duration.ZERO;

    ReadinessWatch(boolean simulated) {
        this.simulated = simulated;
    }

    void add(String node, RaftHost host) {
        healthy.put(node, host);
    }

    void remove(String node) {
        healthy.remove(node);
    }

    boolean isHealthy(String node) {
        return healthy.containsKey(node);
    }

    void allowElection(String group) {
        electsUntil.put(group, now.plus(ELECTION));
    }

    void check(Duration elapsed) {
        now = now.plus(elapsed);
        electsUntil.values().removeIf(end -> end.compareTo(now) < 0);
        healthy.forEach(
                (node, host) -> {
                    for (String reason : host.health().notReady()) {
                        if (!isElection(reason) && !isDiskStall(reason)) {
                            fail("the healthy host %s is not ready: %s", node, reason);
                        }
                    }
                });
    }

    /** A real disk can stall while other tests use it, and the host is right to report that. */
    private boolean isDiskStall(String reason) {
        return !simulated && reason.startsWith("loop log has been blocked ");
    }

    private boolean isElection(String reason) {
        return reason.endsWith(" knows no leader")
                && (!simulated
                        || electsUntil.keySet().stream()
                                .anyMatch(group -> reason.startsWith("group " + group + " ")));
    }
}
