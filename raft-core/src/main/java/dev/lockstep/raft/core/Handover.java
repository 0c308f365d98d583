package dev.lockstep.raft.core;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader transfers leadership on its own: when its disk or state machine is stalled, or when a voter has a higher priority. The target must be responsive, up to date and not stalled, so load that slows all replicas causes no transfer.
 */
final class Handover {
    /**
     * The request id of automatic transfers.
     */
    static final long UNASKED = -1;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RaftCore core;
    private final Followers followers;
    private long nextRescueNanos;
    private long nextCourtesyNanos;

    Handover(RaftCore core, Followers followers) {
        this.core = core;
        this.followers = followers;
        // A new leader waits, so two replicas that disagree cannot pass leadership back and forth.
        this.nextRescueNanos = core.now();
        this.nextCourtesyNanos = core.now() + 2 * core.options.electionTimeout().toNanos();
    }

    /**
     * Returns the follower that should lead instead, or null. Called at each heartbeat.
     */
    @Nullable Progress successor() {
        long timeout = core.options.electionTimeout().toNanos();
        long stalled = core.health.stalledNanos();
        Progress better = null;
        if (stalled >= timeout && core.now() - nextRescueNanos >= 0) {
            better = healthiest(Integer.MIN_VALUE, true);
            nextRescueNanos = better == null ? nextRescueNanos : core.now() + 2 * timeout;
        } else if (stalled < timeout && core.now() - nextCourtesyNanos >= 0) {
            better = healthiest(core.options.electionPriority(), false);
            nextCourtesyNanos = better == null ? nextCourtesyNanos : core.now() + 4 * timeout;
        }
        return better;
    }

    /**
     * Returns the healthy, up-to-date voters of equal priority, which would not transfer leadership back.
     */
    List<NodeId> substitutes() {
        long mostStalledNanos = core.options.electionTimeout().toNanos() / 2;
        List<NodeId> found = new ArrayList<>();
        for (Progress follower : followers) {
            if (followers.isFit(follower)
                    && keepsUp(follower)
                    && follower.stalledMillis() * NANOS_PER_MILLI < mostStalledNanos
                    && follower.priority() == core.options.electionPriority()) {
                found.add(follower.replica.node());
            }
        }
        return found;
    }

    /**
     * Under load a follower rarely has every committed entry, so entries in flight count.
     */
    private boolean keepsUp(Progress follower) {
        return !follower.isProbing() && follower.next() > core.commits.committed();
    }

    /**
     * Returns the best eligible follower above the given priority, or null.
     * @param atOnce whether it must already have all committed entries, because a stalled leader cannot bring it up to date
     */
    private @Nullable Progress healthiest(int abovePriority, boolean atOnce) {
        long mostStalledNanos = core.options.electionTimeout().toNanos() / 2;
        Progress best = null;
        for (Progress follower : followers) {
            boolean fit =
                    followers.isFit(follower)
                            && (atOnce
                                    ? follower.match() >= core.commits.committed()
                                    : keepsUp(follower))
                            && follower.stalledMillis() * NANOS_PER_MILLI < mostStalledNanos
                            && follower.priority() > abovePriority;
            if (fit && (best == null || follower.isBetterThan(best))) {
                best = follower;
            }
        }
        return best;
    }
}
