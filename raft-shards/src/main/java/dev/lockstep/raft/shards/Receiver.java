package dev.lockstep.raft.shards;

import org.jspecify.annotations.Nullable;

/** Chooses the one shard that this host offers to receive. Confined to the loop. */
final class Receiver {
    /** The election timeouts after which a shard that sends nothing gives way to the next. */
    private static final int PATIENCE_TIMEOUTS = 5;

    private final LocalShards shards;
    private final ControlLoop loop;
    private int current = -1;
    private long progressNanos;

    Receiver(LocalShards shards, ControlLoop loop) {
        this.shards = shards;
        this.loop = loop;
    }

    /** Returns the replica to offer, which it opens if necessary, or null if there is none. */
    @Nullable LocalShard choose(DirectoryState state) {
        long now = loop.nowNanos();
        if (current >= 0 && isMissing(current, state)) {
            if (isBeingSent(state)) {
                progressNanos = now;
            }
            if (now - progressNanos < PATIENCE_TIMEOUTS * loop.timeoutNanos()) {
                return offer(state);
            }
        }
        int last = current;
        current = -1;
        for (int step = 1; step <= state.count(); step++) {
            int shard = (last + step) % state.count();
            if (isMissing(shard, state)) {
                current = shard;
                progressNanos = now;
                return offer(state);
            }
        }
        return null;
    }

    private @Nullable LocalShard offer(DirectoryState state) {
        shards.receive(current, state);
        loop.soon();
        return shards.get(current);
    }

    private boolean isMissing(int shard, DirectoryState state) {
        if (state.report(shard) == null || !state.wanted(shard).contains(loop.self())) {
            return false;
        }
        LocalShard local = shards.get(shard);
        return local == null || local.awaitsVote();
    }

    private boolean isBeingSent(DirectoryState state) {
        LocalShard local = shards.get(current);
        Report report = state.report(current);
        return local != null
                && report != null
                && report.learners().contains(loop.self())
                && report.reason() != ShardStatus.Reason.REFUSED
                && local.group.status().leader() != null;
    }
}
