package dev.lockstep.raft.core.progress;

import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.PeerProgress;
import java.util.ArrayList;
import java.util.List;

/** Builds the leader's report on its followers, on demand. */
public final class PeerReport {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Environment env;
    private final Configurations configurations;
    private final LogView log;

    public PeerReport(Environment env, Configurations configurations, LogView log) {
        this.env = env;
        this.configurations = configurations;
        this.log = log;
    }

    public List<PeerProgress> of(ProgressTracker followers, long nowNanos) {
        List<PeerProgress> peers = new ArrayList<>();
        for (Progress follower : followers) {
            peers.add(of(follower, nowNanos));
        }
        return peers;
    }

    private PeerProgress of(Progress follower, long nowNanos) {
        return new PeerProgress(
                follower.replica,
                configurations.membership().isVoter(follower.replica),
                env.isReachable(follower.replica.node()) && !follower.isReplaced(),
                follower.match(),
                follower.next(),
                log.lastIndex() - follower.lagBase(),
                bytesBehind(follower.lagBase()),
                millisBehind(follower.lagBase(), nowNanos),
                follower.inFlightMessages(),
                follower.inFlightBytes(),
                stage(follower),
                Math.max(0, nowNanos - follower.heardNanos()),
                follower.stalledMillis());
    }

    private long bytesBehind(long match) {
        if (match == log.lastIndex()) {
            return 0;
        }
        return log.caches(match + 1) ? log.bytesFrom(match + 1) : PeerProgress.UNKNOWN;
    }

    /** An estimate: the first missing entry may not be cached. */
    private long millisBehind(long match, long nowNanos) {
        if (match == log.lastIndex()) {
            return 0;
        }
        long oldest = Math.max(match + 1, log.cacheFrom());
        long since =
                log.caches(oldest)
                        ? log.cached(oldest).timestampMillis()
                        : log.newestTimestampMillis();
        long now = env.logMillis() + (nowNanos - env.now()) / NANOS_PER_MILLI;
        return Math.max(0, now - since);
    }

    private PeerProgress.Stage stage(Progress follower) {
        if (follower.next() <= log.base().index() || follower.fetching() != 0) {
            return PeerProgress.Stage.SNAPSHOT;
        }
        return follower.isProbing() ? PeerProgress.Stage.PROBING : PeerProgress.Stage.REPLICATING;
    }
}
