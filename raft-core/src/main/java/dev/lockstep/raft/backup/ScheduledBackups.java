package dev.lockstep.raft.backup;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.HostExtension;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.spi.Clock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes a {@linkplain dev.lockstep.raft.node.BackupSet backup set} of a host's groups at an
 * interval, and deletes the oldest sets.
 *
 * <pre>{@code
 * builder.extension(ScheduledBackups.to(directory).interval(Duration.ofHours(1)).build());
 * }</pre>
 *
 * <p>A set has only its host's groups, and names those of other hosts that it lacks.
 *
 * <p>Each host writes to its own subdirectory, {@code CLUSTER@NODE}. All I/O runs on one thread of
 * this extension, so a full, missing or hung volume affects only the backups. On a volume that the
 * host's storage uses too, a set fails rather than take the space that the storage needs.
 *
 * <p>An instance serves one host. This class is thread-safe.
 */
public final class ScheduledBackups implements HostExtension {
    private static final long CLOSE_WAIT_MILLIS = 2000;

    private final BackupPolicy policy;
    private final Clock clock;
    private volatile @Nullable BackupScheduler scheduler;
    private volatile @Nullable Thread thread;

    private ScheduledBackups(BackupPolicy policy, Clock clock) {
        this.policy = policy;
        this.clock = clock;
    }

    /**
     * Returns a builder of backups to a directory. The directory is never created, so that a volume
     * that is not mounted causes a failure instead of filling another disk.
     */
    public static Builder to(Path directory) {
        return new Builder(directory.toAbsolutePath());
    }

    /** Returns the current state. Does not block. */
    public BackupStatus status() {
        BackupScheduler running = scheduler;
        return running != null
                ? running.status()
                : new BackupStatus(
                        policy.directory(), policy.interval(), Duration.ZERO, null, null, null);
    }

    /** Returns the groups in the last good set, or none if there is no such set. Does not block. */
    public Set<GroupId> savedGroups() {
        BackupScheduler running = scheduler;
        return running == null ? Set.of() : running.savedGroups();
    }

    /** Returns the groups that {@link Builder#except} leaves out. */
    public Set<GroupId> exceptedGroups() {
        return policy.except();
    }

    @Override
    public synchronized void start(RaftHost host) {
        if (scheduler != null) {
            throw new IllegalStateException(
                    "these ScheduledBackups have served a host; build new ones for each host");
        }
        BackupScheduler created = new BackupScheduler(host, policy, clock);
        scheduler = created;
        String probe = "lockstep-backup-" + host.identity().node() + "-probe";
        Runnable unusedRemoval = host.reportFindings(new BackupCheck(probe, this::status));
        thread = Threads.startDaemon("lockstep-backup-" + host.identity().node(), created::run);
    }

    @Override
    public void stop() {
        BackupScheduler running = scheduler;
        Thread worker = thread;
        if (running != null && worker != null) {
            running.stop();
            // An interrupt closes the worker's file channel, which blocks if the volume hangs.
            PlatformThread.newPersistentDaemon(worker.getName() + "-stop", worker::interrupt)
                    .start();
        }
    }

    @Override
    public void close() {
        Thread worker = thread;
        if (worker != null) {
            try {
                worker.join(CLOSE_WAIT_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Configures scheduled backups. Not thread-safe. */
    public static final class Builder {
        private final Path directory;
        private Duration interval = Duration.ofHours(1);
        private int keep = 24;
        private boolean compress;
        private Set<GroupId> except = Set.of();
        private Clock clock = Clock.SYSTEM;

        private Builder(Path directory) {
            this.directory = directory;
        }

        /**
         * Sets the time from the start of a good set to the start of the next. Default: 1 hour.
         *
         * @throws IllegalArgumentException unless it is from 100 ms to 365 days
         */
        public Builder interval(Duration interval) {
            if (interval.compareTo(Duration.ofMillis(100)) < 0
                    || interval.compareTo(Duration.ofDays(365)) > 0) {
                throw new IllegalArgumentException(
                        "the backup interval must be from 100 ms to 365 days: " + interval);
            }
            this.interval = interval;
            return this;
        }

        /**
         * Sets the number of good sets to retain. The volume needs space for one more. Default: 24.
         *
         * @throws IllegalArgumentException if {@code sets} is less than 1
         */
        public Builder keep(int sets) {
            if (sets < 1) {
                throw new IllegalArgumentException("keep must be at least 1: " + sets);
            }
            keep = sets;
            return this;
        }

        /** Sets whether files are compressed with gzip. Default: false. */
        public Builder compress(boolean gzip) {
            compress = gzip;
            return this;
        }

        /** Sets the groups that are left out. A restore warns of them. Default: none. */
        public Builder except(String... groups) {
            except = Arrays.stream(groups).map(GroupId::of).collect(Collectors.toUnmodifiableSet());
            return this;
        }

        /** Sets the clock, for tests. Default: {@link Clock#SYSTEM}. */
        public Builder clock(Clock clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /** Returns a new extension to pass to {@link RaftHost.Builder#extension}. */
        public ScheduledBackups build() {
            return new ScheduledBackups(
                    new BackupPolicy(directory, interval, keep, compress, except), clock);
        }
    }
}
