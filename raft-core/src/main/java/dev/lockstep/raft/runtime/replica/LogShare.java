package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.FairShare;
import dev.lockstep.raft.spi.LogStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps a replica within its {@linkplain FairShare#STORED share} of the host's log. At its share, a
 * leader refuses proposals and a follower {@linkplain AppendThrottle drops appends}. An instance
 * exists only while the replica is near its share, and requests compactions until one succeeds.
 * Confined to the core loop.
 */
final class LogShare {
    private static final Logger LOG = Loggers.of(LogShare.class);

    /** A replica is near its share once it cannot grow by this fraction. */
    private static final int NEAR_DIVISOR = 8;

    /** The pause between requests doubles this often, from an election timeout. */
    private static final int MAX_DOUBLINGS = 4;

    /** The first index of the log that is to be compacted. */
    private final long firstIndex;

    private long nextRequestNanos = Long.MIN_VALUE;
    private int requests;
    private boolean hasWarned;

    private LogShare(long firstIndex) {
        this.firstIndex = firstIndex;
    }

    /**
     * Tells the core how much more it may append. Called before each drain.
     *
     * @param previous the result of the last call
     */
    static @Nullable LogShare update(
            @Nullable LogShare previous,
            CoreDriver driver,
            GroupContext context,
            LogStore store,
            long nowNanos) {
        long limit = store.limitBytes();
        if (limit == 0) {
            return null;
        }
        CoreStatus core = driver.core();
        long used = store.usedBytes();
        // The total is an upper bound that needs no lookup.
        long held = used < limit / 2 ? used : store.usedBytes(context.group());
        long available = FairShare.STORED.available(held, limit - used);
        driver.core()
                .controls()
                .allowLogBytes(available - core.pinnedBytes()); // the store may not have these yet
        if (available > held / NEAR_DIVISOR || core.commitIndex() < core.firstIndex()) {
            return null;
        }
        LogShare near =
                previous != null && previous.firstIndex == core.firstIndex()
                        ? previous
                        : new LogShare(core.firstIndex());
        if (nowNanos >= near.nextRequestNanos && !driver.isStopped()) {
            near.requestCompaction(driver, context, held, limit, nowNanos);
        }
        return near;
    }

    private void requestCompaction(
            CoreDriver driver, GroupContext context, long held, long limit, long nowNanos) {
        if (requests > 0 && !hasWarned && driver.core().isLogShareUsed()) {
            hasWarned = true;
            context.log()
                    .warn(
                            LOG,
                            "Group {} holds {} of the {} bytes of this host's log, and takes no entries "
                                    + "here until a snapshot succeeds. No data is lost. Check its state "
                                    + "machine and 'lockstep resources', or raise storage.log-bytes",
                            context.group(),
                            held,
                            limit);
        }
        long timeoutNanos = driver.options().electionTimeout().toNanos();
        nextRequestNanos = nowNanos + (timeoutNanos << requests);
        requests = Math.min(requests + 1, MAX_DOUBLINGS);
        driver.step(new Event.Snapshots(new SnapshotEvent.LogNearLimit()));
    }
}
