package dev.lockstep.raft.backup;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.Clock;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Decides when a set is due, and takes it. The sets on the volume are the only persistent state, so
 * a restart neither resets the age nor postpones the next set.
 */
final class BackupScheduler {
    private static final Logger LOG = Loggers.of(BackupScheduler.class);
    private static final long MAX_POLL_MILLIS = 1000;
    private static final long MAX_STARTUP_WAIT_MILLIS = 60_000;
    private static final long FIRST_RETRY_MILLIS = 5000;

    private final RaftHost host;
    private final NodeId node;
    private final BackupPolicy policy;
    private final Clock clock;
    private final SetArchive archive;
    private final int keep;
    private final long intervalMillis;
    private final long pollMillis;
    private final long startedNanos;
    private volatile @Nullable GoodSet lastGood;
    private volatile @Nullable String lastFailure;
    private volatile boolean stopped;
    private boolean historiesKnown;

    /** A good set, its start on the monotonic clock, and its groups. */
    private record GoodSet(StoredSet set, long startedNanos, Set<GroupId> groups) {}

    BackupScheduler(RaftHost host, BackupPolicy policy, Clock clock) {
        this.host = host;
        this.policy = policy;
        this.clock = clock;
        node = host.identity().node();
        archive = new SetArchive(policy.directory(), host.identity().cluster() + "@" + node);
        keep = policy.keep();
        intervalMillis = policy.interval().toMillis();
        pollMillis = Math.min(intervalMillis / 10, MAX_POLL_MILLIS);
        startedNanos = clock.nanoTime();
    }

    BackupStatus status() {
        GoodSet good = lastGood;
        return new BackupStatus(
                policy.directory(),
                policy.interval(),
                Duration.ofMillis(good == null ? millisSince(startedNanos) : ageMillis(good)),
                good == null ? null : good.set().path(),
                good == null ? null : good.set().started(),
                lastFailure);
    }

    Set<GroupId> savedGroups() {
        GoodSet good = lastGood;
        return good == null ? Set.of() : good.groups();
    }

    void stop() {
        stopped = true;
    }

    /** Runs until the thread is interrupted after {@link #stop}. */
    void run() {
        try {
            attempt(() -> adopt(archive.newestGood(StoredSet::hasAllFiles)));
            awaitGroups();
            long retryMillis = FIRST_RETRY_MILLIS;
            while (!stopped) {
                if (attempt(this::backUpIfDue)) {
                    retryMillis = FIRST_RETRY_MILLIS;
                    Thread.sleep(pollMillis);
                } else {
                    retryMillis = Math.min(retryMillis, intervalMillis);
                    Thread.sleep(retryMillis);
                    retryMillis *= 2;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    private boolean attempt(Step step) throws InterruptedException {
        try {
            step.run();
            return true;
        } catch (IOException | RuntimeException | Error e) { // an Error must not end the schedule
            if (!stopped) {
                lastFailure = describe(e);
                LOG.warn(
                        "{}: scheduled backup to {} failed: {}",
                        node,
                        policy.directory(),
                        lastFailure);
            }
            return false;
        }
    }

    /** Gives the application time to open its groups, so that the first set has all of them. */
    private void awaitGroups() throws InterruptedException {
        long limitMillis = Math.min(intervalMillis, MAX_STARTUP_WAIT_MILLIS);
        int previous = -1;
        for (long waited = 0; waited < limitMillis; waited += pollMillis) {
            List<RaftGroup> groups = host.groups();
            if (groups.size() == previous
                    && !groups.isEmpty()
                    && host.unopened().stream().allMatch(r -> policy.except().contains(r.group()))
                    && groups.stream().allMatch(group -> group.status().leader() != null)) {
                return;
            }
            previous = groups.size();
            Thread.sleep(pollMillis);
        }
    }

    /** Ignores sets that have become corrupt, and those of an earlier cluster with this name. */
    private void findLastGood() throws IOException {
        Map<GroupId, UUID> histories = new HashMap<>();
        for (RaftGroup group : host.groups()) {
            group.history().ifPresent(history -> histories.put(group.id(), history));
        }
        historiesKnown = !histories.isEmpty();
        StoredSet found = null;
        try {
            found =
                    archive.newestGood(
                            historiesKnown
                                    ? set -> set.sharesHistory(histories) && set.verifies()
                                    : StoredSet::hasAllFiles);
        } finally {
            adopt(found);
        }
    }

    private void adopt(@Nullable StoredSet set) {
        if (set == null) {
            lastGood = null;
            return;
        }
        long ageMillis = clock.wallMillis() - set.started().toEpochMilli();
        // A set from the future has an unknown age, so it is due for replacement.
        long ageNanos = TimeUnit.MILLISECONDS.toNanos(ageMillis < 0 ? intervalMillis : ageMillis);
        lastGood = new GoodSet(set, clock.nanoTime() - ageNanos, Set.copyOf(set.savedGroups()));
    }

    private void backUpIfDue() throws IOException, InterruptedException {
        GoodSet good = lastGood;
        // The volume may have gone or returned, and groups may have opened.
        if (good == null || !historiesKnown || !good.set().exists()) {
            findLastGood();
            good = lastGood;
            if (good != null && ageMillis(good) < intervalMillis) {
                lastFailure = null;
            }
            // On a full volume, the next set may fit only after this.
            if (good != null && historiesKnown) {
                archive.retainUpTo(good.set(), keep);
            }
        }
        if (good == null || ageMillis(good) >= intervalMillis) {
            backUp();
        }
    }

    private void backUp() throws IOException, InterruptedException {
        long nanos = clock.nanoTime();
        Instant started = Instant.ofEpochMilli(clock.wallMillis());
        Closeable lock = archive.lock();
        try (lock) {
            StoredSet unfinished = archive.next(started);
            try {
                SetWriter.Result result = write(unfinished);
                if (result.failure() != null) {
                    if (!result.saved().isEmpty()) {
                        archive.retainIncomplete(
                                unfinished.renameTo(StoredSet.State.INCOMPLETE), result.saved());
                    }
                    throw new IOException(result.failure());
                }
                StoredSet set = unfinished.renameTo(StoredSet.State.GOOD);
                lastFailure = null;
                lastGood = new GoodSet(set, nanos, Set.copyOf(result.saved().keySet()));
                LOG.info("{}: saved {} groups to {}", node, result.saved().size(), set.path());
                archive.retain(keep, result.saved());
            } finally {
                unfinished.delete();
            }
        }
    }

    private SetWriter.Result write(StoredSet set) throws IOException, InterruptedException {
        try {
            return new SetWriter(host, policy, savedGroups(), failure -> lastFailure = failure)
                    .write(set.path());
        } catch (DiskFullException e) {
            throw new IOException(e.getMessage() + " " + spaceRemedy(), e);
        } catch (IOException e) {
            throw new IOException(
                    "cannot write "
                            + set.path()
                            + ": "
                            + describe(e)
                            + ". If the volume is full, enlarge it. "
                            + spaceRemedy(),
                    e);
        }
    }

    private String spaceRemedy() {
        return "Earlier sets are intact"
                + (keep > 1
                        ? "; to delete the oldest, lower backup.keep (" + keep + ") and restart."
                        : ".");
    }

    /** The JDK's subclasses often have only a path as their message. */
    private static String describe(Throwable e) {
        return e.getClass() == IOException.class ? String.valueOf(e.getMessage()) : e.toString();
    }

    /** The wall clock may be set back, and the monotonic clock may pause during a suspension. */
    private long ageMillis(GoodSet good) {
        return Math.max(
                millisSince(good.startedNanos()),
                clock.wallMillis() - good.set().started().toEpochMilli());
    }

    private long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - nanos);
    }
}
