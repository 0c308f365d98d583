package dev.lockstep.raft.core.health;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.NodeId;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The one rule for voluntary changes of leader: the reason for a transfer must last for the
 * target's wait, and each setback makes that wait longer. These are the setbacks:
 *
 * <ul>
 *   <li>A voluntary transfer to the node fails.
 *   <li>The node then leads for less than the longest wait, unless its priority is lower than that
 *       of the former leader.
 *   <li>The node loses leadership without a handover, and has done so or been absent before.
 * </ul>
 *
 * <p>Every replica keeps this record of the others in every role, because any of them may lead
 * next, and a node that crashes cannot remember its own failures.
 *
 * <p>A node's wait is reset once twice the longest wait has passed since its last setback or
 * absence. Balancing skips a node with a setback until it has been present for twice its wait, at
 * most the longest. A stalled or drained leader does not wait, chooses such a node last, and
 * retries after the first wait. Requested transfers ignore the rule.
 *
 * <p>{@code BrokenLinkTest} and {@code SlowDiskTest} test this mechanism.
 */
public final class TransferBackoff {
    private static final int FIRST_TIMEOUTS = 2;
    private static final int GROWTH = 4;
    private static final int LONGEST_TIMEOUTS = 64;

    /** A node's wait, and the time of its latest setback or absence. */
    private record Wait(int timeouts, long sinceNanos) {}

    private final Environment env;

    /** Null until a node has failed, to keep idle groups small. */
    private @Nullable Map<NodeId, Wait> waits;

    private @Nullable NodeId leader;
    private boolean handedOver;

    /** The target of this replica's latest voluntary transfer, until another node leads. */
    private @Nullable NodeId chosen;

    private long chosenNanos;

    TransferBackoff(Environment env) {
        this.env = env;
    }

    /** Returns how long the reason for a transfer to the node must last. */
    public long waitNanos(NodeId node) {
        Wait wait = waitOf(node);
        return wait == null ? firstNanos() : wait.timeouts() * env.electionTimeoutNanos();
    }

    /**
     * Returns whether the node has had a setback, and has not been present for twice its wait
     * since. Balancing gains no availability, so it needs more evidence than other reasons.
     */
    public boolean isWaiting(NodeId node) {
        Wait wait = waitOf(node);
        return wait != null
                && wait.timeouts() > FIRST_TIMEOUTS
                && env.now() - wait.sinceNanos() < recoveryNanos(waitNanos(node));
    }

    public long firstNanos() {
        return FIRST_TIMEOUTS * env.electionTimeoutNanos();
    }

    /** Returns the wait after one setback. */
    public long secondNanos() {
        return GROWTH * firstNanos();
    }

    public long longestNanos() {
        return LONGEST_TIMEOUTS * env.electionTimeoutNanos();
    }

    /** Returns how long after its end a fault of this duration still counts. */
    public long recoveryNanos(long faultNanos) {
        return Math.min(2 * faultNanos, longestNanos());
    }

    /** Records a transfer, which is a setback unless the target then leads for the longest wait. */
    public void expectLeader(NodeId target) {
        chosen = target;
        chosenNanos = env.now();
    }

    /** Records that the current leader has asked another voter to take over. */
    public void onHandover() {
        handedOver = true;
    }

    /** Records the known leader, which may be this replica or the same as before. */
    public void onLeader(NodeId next) {
        if (chosen != null && !chosen.equals(next) && env.now() - chosenNanos < longestNanos()) {
            onSetback(chosen);
        } else if (leader != null && !leader.equals(next) && !handedOver) {
            if (waitOf(leader) == null) {
                put(leader, FIRST_TIMEOUTS); // one failure does not make a node unstable
            } else {
                onSetback(leader);
            }
        }
        leader = next;
        handedOver = false;
    }

    public void onSetback(NodeId node) {
        Wait wait = waitOf(node);
        int timeouts = wait == null ? FIRST_TIMEOUTS : wait.timeouts();
        put(node, Math.min(GROWTH * timeouts, LONGEST_TIMEOUTS));
        chosen = null;
    }

    /** Counts an absence as the node's first failure, or keeps its record from expiring. */
    public void onMissing(NodeId node) {
        Wait wait = waitOf(node);
        put(node, wait == null ? FIRST_TIMEOUTS : wait.timeouts());
    }

    /** Lets followers see an absence too. That of the leader counts once it has a successor. */
    public void onDisconnected(NodeId node) {
        if (leader != null && !leader.equals(node)) {
            onMissing(node);
        }
    }

    private void put(NodeId node, int timeouts) {
        if (waits == null) {
            waits = new TreeMap<>();
        }
        waits.values().removeIf(this::isExpired);
        waits.put(node, new Wait(timeouts, env.now()));
    }

    private @Nullable Wait waitOf(NodeId node) {
        Wait wait = waits == null ? null : waits.get(node);
        return wait == null || isExpired(wait) ? null : wait;
    }

    /** A record outlasts the longest wait and the time for which the node must then lead. */
    private boolean isExpired(Wait wait) {
        return env.now() - wait.sinceNanos() >= 2 * longestNanos();
    }
}
