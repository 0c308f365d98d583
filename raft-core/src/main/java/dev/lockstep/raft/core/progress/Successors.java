package dev.lockstep.raft.core.progress;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.NodeId;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * Ranks followers as the next leader. Every kind of handover uses this test of readiness.
 *
 * <p>A follower adds its {@code Readiness} to the stall that it reports, and voters that report
 * less than half an election timeout are preferred. A voter that is restoring a snapshot also
 * delays its own campaign until the restore ends, or until it has outwaited the longest election
 * timer of any other voter (three timeouts).
 *
 * <p>A healthy follower on a drained host reports {@code ReservedStalls.DRAINED_MILLIS}. It is then
 * a successor only for a leader that is stalled or leaving. It campaigns as usual, so a group of
 * drained hosts stays available. A drained leader does not quiesce, and hands over as soon as a
 * voter that is not drained can serve.
 */
public final class Successors {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Environment env;
    private final ProgressTracker followers;

    public Successors(Environment env, ProgressTracker followers) {
        this.env = env;
        this.followers = followers;
    }

    /** Returns whether the follower is ready and would keep leadership. */
    public boolean canServe(Progress follower) {
        return isReady(follower) && !follower.isDrained();
    }

    /** Returns whether the follower would serve requests soon after taking over. */
    public boolean isReady(Progress follower) {
        return follower.fetching() == 0 && isHealthy(follower.stalledMillis());
    }

    /** Returns whether a reported stall is short enough for a leader. */
    public boolean isHealthy(long stalledMillis) {
        return stalledMillis * NANOS_PER_MILLI < env.electionTimeoutNanos() / 2;
    }

    /**
     * Returns the best voter that may lead, even if it cannot serve yet, or null if there is none.
     *
     * @param on the only node to consider, or null for any
     */
    public @Nullable Progress best(@Nullable NodeId on) {
        Comparator<Progress> rank =
                Comparator.comparing(this::canServe)
                        .thenComparing(follower -> !follower.isProbing())
                        .thenComparingLong(follower -> -stalledHeartbeats(follower))
                        .thenComparingLong(Progress::match);
        Progress best = null;
        for (Progress follower : followers) {
            if ((on == null || follower.replica.node().equals(on))
                    && followers.canLead(follower)
                    && (best == null || rank.compare(follower, best) > 0)) {
                best = follower;
            }
        }
        return best;
    }

    /** Stalls are reported once per heartbeat, so smaller differences mean nothing. */
    private long stalledHeartbeats(Progress follower) {
        return follower.stalledMillis() * NANOS_PER_MILLI / env.heartbeatNanos();
    }
}
