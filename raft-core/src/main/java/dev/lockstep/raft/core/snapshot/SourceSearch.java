package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the replica that has a partly downloaded file which the leader lacks, as after a restart of
 * the sender. The search lasts about as long as starting again would take, so a sender that never
 * returns at most doubles the loss.
 *
 * <p>The follower probes its last sender, or after its own restart all members that it knows. It
 * gives up after as long as the download has taken, at most 60 election timeouts. A fast download
 * still gets one election timeout per 12 MiB, up to ten.
 */
final class SourceSearch {
    /** The longest search, in election timeouts: the time that a leader allows for a restart. */
    private static final int MAX_TIMEOUTS = 60;

    /** A fast download is worth an election timeout per full window, up to the time of a pin. */
    private static final int MAX_TIMEOUTS_FOR_SIZE = 10;

    /** After a restart, the first probes are lost while the peers reconnect. */
    private static final int RECONNECT_TIMEOUTS = 3;

    private final Environment env;
    private final Configurations configurations;
    private final List<ReplicaId> lacking = new ArrayList<>();
    private final long startedNanos;
    private long advancedNanos;
    private int attempts;

    /** The sender of the last chunk, or null if that arrived before a restart. */
    private @Nullable ReplicaId holder;

    SourceSearch(Environment env, Configurations configurations) {
        this.env = env;
        this.configurations = configurations;
        this.startedNanos = env.now();
        this.advancedNanos = startedNanos;
    }

    void onChunk(ReplicaId from) {
        holder = from;
        advancedNanos = env.now();
        lacking.clear();
    }

    /** Returns the replica to ask after one that lacks the file, or null to give the file up. */
    @Nullable ReplicaId next(ReplicaId asked, long storedBytes) {
        if (!lacking.contains(asked)) {
            lacking.add(asked);
        }
        List<ReplicaId> candidates = new ArrayList<>();
        if (holder != null) {
            candidates.add(holder);
        } else if (!configurations.isEmpty()) {
            candidates.addAll(configurations.membership().replicas());
        }
        candidates.removeIf(
                one -> lacking.contains(one) || one.isWitness() || one.equals(env.self()));
        if (candidates.isEmpty() || env.now() - advancedNanos >= patienceNanos(storedBytes)) {
            return null;
        }
        return candidates.get(attempts++ % candidates.size());
    }

    private long patienceNanos(long storedBytes) {
        long timeout = env.electionTimeoutNanos();
        long windows = storedBytes / SnapshotEvent.WindowLimited.MAX_BYTES;
        long spent =
                holder == null
                        ? RECONNECT_TIMEOUTS * timeout
                        : Math.min(advancedNanos - startedNanos, MAX_TIMEOUTS * timeout);
        return Math.max(spent, Math.min(windows, MAX_TIMEOUTS_FOR_SIZE) * timeout);
    }
}
