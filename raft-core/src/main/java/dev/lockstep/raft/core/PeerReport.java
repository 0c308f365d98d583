package dev.lockstep.raft.core;

import dev.lockstep.raft.model.PeerProgress;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the leader's report on its followers, on demand.
 */
final class PeerReport {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RaftCore core;

    PeerReport(RaftCore core) {
        this.core = core;
    }

    List<PeerProgress> of(Leader leader, long nowNanos) {
        List<PeerProgress> peers = new ArrayList<>();
        for (Progress follower : leader.followers()) {
            peers.add(of(follower, nowNanos));
        }
        return peers;
    }

    private PeerProgress of(Progress follower, long nowNanos) {
        return new PeerProgress(
                follower.replica,
                core.membership().isVoter(follower.replica),
                core.isReachable(follower.replica.node()) && !follower.isReplaced(),
                follower.match(),
                follower.next(),
                core.log.lastIndex() - follower.match(),
                bytesBehind(follower.match()),
                millisBehind(follower.match(), nowNanos),
                follower.inFlightMessages(),
                follower.inFlightBytes(),
                stage(follower),
                Math.max(0, nowNanos - follower.heardNanos()),
                follower.stalledMillis());
    }

    private long bytesBehind(long match) {
        if (match == core.log.lastIndex()) {
            return 0;
        }
        return core.log.caches(match + 1) ? core.log.bytesFrom(match + 1) : PeerProgress.UNKNOWN;
    }

    /**
     * An estimate: the clocks of leaders may differ, and the first missing entry may not be cached.
     */
    private long millisBehind(long match, long nowNanos) {
        if (match == core.log.lastIndex()) {
            return 0;
        }
        long oldest = Math.max(match + 1, core.log.cacheFrom());
        long since =
                core.log.caches(oldest)
                        ? core.log.cached(oldest).timestampMillis()
                        : core.log.newestTimestampMillis();
        long now = core.wallMillis() + (nowNanos - core.now()) / NANOS_PER_MILLI;
        return Math.max(0, now - since);
    }

    private PeerProgress.Stage stage(Progress follower) {
        if (follower.next() <= core.log.base().index() || follower.fetching() != 0) {
            return PeerProgress.Stage.SNAPSHOT;
        }
        return follower.isProbing() ? PeerProgress.Stage.PROBING : PeerProgress.Stage.REPLICATING;
    }
}
