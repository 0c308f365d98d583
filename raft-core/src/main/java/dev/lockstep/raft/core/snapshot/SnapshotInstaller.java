package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.Compaction;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.LogTruncator;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotMeta;

/**
 * Replaces the log and state with a durable snapshot from another replica. The snapshot stays
 * pending while this replica is not a follower or its log can still supply the entries.
 */
public final class SnapshotInstaller {
    private final Environment env;
    private final Outbox outbox;
    private final Configurations configurations;
    private final LogView log;
    private final Compaction compaction;
    private final CommitQueue commits;
    private final LogTruncator truncator;
    private final SnapshotCatalog snapshots;
    private final SnapshotRole role;

    public SnapshotInstaller(
            Environment env,
            Outbox outbox,
            Configurations configurations,
            LogView log,
            Compaction compaction,
            CommitQueue commits,
            LogTruncator truncator,
            SnapshotCatalog snapshots,
            SnapshotRole role) {
        this.env = env;
        this.outbox = outbox;
        this.configurations = configurations;
        this.log = log;
        this.compaction = compaction;
        this.commits = commits;
        this.truncator = truncator;
        this.snapshots = snapshots;
        this.role = role;
    }

    public void install(SnapshotMeta meta) {
        LogPosition position = meta.position();
        if (!snapshots.mayBeNeeded(position)) {
            snapshots.dropUnlessNeeded(position);
            return;
        }
        if (!snapshots.isNeeded(position) || !role.isFollower()) {
            snapshots.keepPending(meta);
            return;
        }
        // If the log contains the position, it matches up to there and later entries may be valid.
        // Otherwise the whole log is outdated or conflicts (§5.1).
        boolean rest = log.holds(position);
        configurations.restartAt(meta.configurationIndex(), meta.membership(), rest);
        truncator.restartAt(position, meta.timestampMillis());
        commits.restartAt(position.index());
        compaction.restartAt(position.index());
        snapshots.add(meta);
        if (!env.self().isWitness()) {
            if (!meta.withoutCommands()) {
                log.commands().markSeen();
            }
            outbox.request(new SnapshotTask.Restore(meta));
        }
        role.onSnapshotInstalled(position.index());
        snapshots.dropOld();
    }

    /**
     * Installs or deletes the pending snapshot if that is now possible. Called after each event.
     */
    public void installPending() {
        SnapshotMeta meta = snapshots.takePending();
        if (meta != null) {
            install(meta);
        }
    }
}
