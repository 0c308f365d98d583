package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.fail;

import dev.lockstep.raft.node.RaftHost;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that healthy hosts stay ready, except while one of their groups has reason to elect. */
final class ReadinessWatch {
    /** Enough to detect a dead leader, and for a split vote. */
    private static final Duration ELECTION = Duration.ofSeconds(5);

    /**
     * A host takes a pause of up to two stall timeouts for a block, and its probe may be half a
     * timeout older.
     */
    private static final Duration PAUSE = Duration.ofMillis(2500);

    private static final Pattern BLOCKED =
            Pattern.compile("loop (\\S+) has been blocked for (\\d+) ms");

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
                        if (!isElection(reason) && !isStall(reason)) {
                            fail("the healthy host %s is not ready: %s", node, reason);
                        }
                    }
                });
    }

    /**
     * A real disk can stall while other tests use it, and a pause of the JVM blocks every loop for
     * a moment. The host is right to report both.
     */
    private boolean isStall(String reason) {
        Matcher blocked = BLOCKED.matcher(reason);
        return !simulated
                && blocked.lookingAt()
                && (blocked.group(1).equals("log")
                        || Long.parseLong(blocked.group(2)) <= PAUSE.toMillis());
    }

    private boolean isElection(String reason) {
        return reason.endsWith(" knows no leader")
                && (!simulated
                        || electsUntil.keySet().stream()
                                .anyMatch(group -> reason.startsWith("group " + group + " ")));
    }
}
