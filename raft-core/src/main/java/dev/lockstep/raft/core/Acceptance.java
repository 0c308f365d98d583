package dev.lockstep.raft.core;

import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends the current leader's entries to a follower's log and acknowledges them once they are durable (§3.5).
 */
final class Acceptance {
    private final RaftCore core;

    /**
     * The last index known to match the current leader's log. Later entries may conflict, so they are neither committed nor acknowledged, whatever the leader's commit index is.
     */
    private long verified;

    /**
     * The leader that is owed an acknowledgement, or null.
     */
    private @Nullable ReplicaId acknowledgeTo;

    Acceptance(RaftCore core) {
        this.core = core;
    }

    void onAppendEntries(ReplicaId from, AppendEntries append) {
        if (append.previous().index() >= core.log.base().index()
                && !core.log.holds(append.previous())) {
            core.outbox.send(
                    from,
                    new AppendRejected(
                            core.term(),
                            append.previous().index(),
                            core.log.lastAtOrBefore(append.previous())));
            return;
        }
        if (!take(append.entries())) {
            return;
        }
        long agreed = core.disk.isFull() ? agreed(append) : append.lastIndex();
        verified = Math.max(verified, agreed);
        core.commits.commitTo(Math.min(append.commit(), agreed));
        acknowledgeTo = from;
    }

    /**
     * Returns the last index of the append that is in this log; a full disk may have cut it short.
     */
    private long agreed(AppendEntries append) {
        long last = append.lastIndex();
        for (int i = append.entries().size() - 1;
                i >= 0
                        && last > core.log.base().index()
                        && !core.log.holds(append.entries().get(i).position());
                i--) {
            last--;
        }
        return last;
    }

    /**
     * Appends the missing entries and returns false if the replica halted. Matching entries stay, so a delayed append truncates nothing (§3.5). While the disk is full nothing is appended, and the leader retries.
     */
    private boolean take(List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            if (entry.index() <= core.log.base().index()) {
                continue; // compacted entries are committed, so they match
            }
            if (core.log.termAt(entry.index()) == entry.term()) {
                continue;
            }
            if (core.disk.isFull()) {
                return true;
            }
            if (entry.index() <= core.log.lastIndex()) {
                core.truncateFrom(entry.index());
                if (core.fault() != null) {
                    return false;
                }
            }
            if ((entry.kind() == EntryKind.CONFIGURATION && !understands(entry))
                    || !isOfOwnKind(entry)) {
                return false;
            }
            core.log.append(entry);
        }
        return true;
    }

    /**
     * Acknowledges a snapshot offer if this log already covers the snapshot, or is committed up to the start of the leader's log.
     * @return false if the snapshot must be fetched
     */
    void onInstallSnapshot(ReplicaId from, InstallSnapshot offer) {
        LogPosition position = offer.position();
        long here = Math.min(core.commits.committed(), core.repair.soundUpTo());
        if (needsNothingUpTo(position)) {
            verified = Math.max(verified, position.index());
            core.commits.commitTo(position.index());
            acknowledgeTo = from;
        } else if (here >= offer.base()) {
            verified = Math.max(verified, here);
            acknowledgeTo = from;
        } else {
            core.snapshots.fetch.onOffer(from, offer);
        }
    }

    private boolean needsNothingUpTo(LogPosition position) {
        boolean isSound = position.index() <= core.repair.soundUpTo();
        return !core.snapshots.isNeeded(position) || (core.log.holds(position) && isSound);
    }

    /**
     * Like {@link #onInstallSnapshot}, for the position-only offer that a witness receives.
     */
    void onInstallPosition(ReplicaId from, SnapshotMeta meta) {
        LogPosition position = meta.position();
        if (needsNothingUpTo(position)) {
            verified = Math.max(verified, position.index());
            core.commits.commitTo(position.index());
            acknowledgeTo = from;
        } else if (core.self.isWitness()) {
            core.snapshots.store(meta);
        }
    }

    /**
     * Halts unless the entry suits this kind of replica: with its payload for a full replica, without it for a witness. Otherwise the leader would count a copy that does not exist.
     */
    private boolean isOfOwnKind(Entry entry) {
        boolean ofWitnesses = entry.kind() == EntryKind.POSITION;
        boolean own =
                entry.kind() == EntryKind.CONFIGURATION || ofWitnesses == core.self.isWitness();
        if (!own) {
            core.halt(
                    new Fault(
                            Fault.Code.BUG,
                            core.self
                                    + (ofWitnesses
                                            ? " is a full replica but received only the position " + "of entry "
                                            : " is a witness but received the payload of entry ")
                                    + entry.position() + ". The replica stopped without acknowledging that " + "entry, and no data is lost. Please report this bug" + " with the leader's log."));
        }
        return own;
    }

    private boolean understands(Entry configuration) {
        String refusal = Configurations.refusal(configuration);
        if (refusal != null) {
            core.halt(
                    new Fault(
                            Fault.Code.INCOMPATIBLE_VERSION,
                            core.self + " cannot read the configuration in entry " + configuration.position() + ": " + refusal + ". The replica cannot determine the voters, so it stopped" + " before that entry. No data is lost. Run the same " + "version as the leader."));
        }
        return refusal == null;
    }

    /**
     * Records an installed snapshot, which is committed and so matches the leader's log.
     */
    void installed(long index) {
        verified = Math.max(verified, index);
        acknowledgeTo = core.leader();
    }

    void acknowledgeAgain() {
        acknowledgeTo = core.leader();
    }

    /**
     * Adopts the leader's commit index as far as this log is known to match. An entry of the current term proves a match up to its index. This lets a follower that has verified nothing, after a restart or a campaign, learn the commit index from an idle leader.
     */
    void commitTo(long index) {
        boolean ours = core.log.termAt(index) == core.term();
        core.commits.commitTo(ours ? index : Math.min(index, verified));
    }

    boolean hasAcknowledged() {
        return acknowledgeTo == null;
    }

    /**
     * Sends one acknowledgement for all appends since the last drain.
     */
    void acknowledge() {
        if (acknowledgeTo != null) {
            core.outbox.sendDurably(
                    acknowledgeTo,
                    new AppendAccepted(
                            core.term(),
                            Math.min(
                                    Math.min(verified, core.repair.soundUpTo()),
                                    core.disk.writableLast().index()),
                            core.health.acknowledgedStallMillis()));
            acknowledgeTo = null;
        }
    }
}
