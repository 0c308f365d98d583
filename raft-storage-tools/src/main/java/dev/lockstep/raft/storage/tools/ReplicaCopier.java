package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.Renumbering;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Copies a replica's data into another store, either unchanged or as a new group. */
final class ReplicaCopier {
    private static final int PADDED_AT_ONCE = 10_000;

    private final LogStore target;
    private final GroupId group;
    private LogPosition last = LogPosition.ZERO;
    private long timestampMillis;
    private @Nullable Founding provisional;
    private UUID uuid = UUID.randomUUID();
    private boolean forgetsMembers;

    ReplicaCopier(LogStore target, GroupId group) {
        this.target = target;
        this.group = group;
    }

    /** Makes the new group wait for the other voters of a restore, unless the record is null. */
    ReplicaCopier awaiting(@Nullable Founding record) {
        provisional = record;
        return this;
    }

    /** Sets the UUID of the new group. */
    ReplicaCopier withUuid(UUID history) {
        uuid = history;
        return this;
    }

    /**
     * Removes the former members from the new group's log. A replica trusts every member that its
     * log mentions, so one that can still connect could otherwise become its leader.
     */
    ReplicaCopier withoutFormerMembers() {
        forgetsMembers = true;
        return this;
    }

    /** Copies the data with its positions and membership unchanged. */
    void copyUnchanged(@Nullable Founding founding, HardState hardState, ReplicaData content)
            throws IOException {
        begin(founding, hardState);
        copy(content, new Renumbering(content.base(), 0, 0), null);
    }

    /**
     * Copies the data into a new group with this replica as its only voter, then appends an audit
     * entry and the new configuration.
     *
     * @param term a term above all terms in the renumbered data
     * @param longestPromiseNanos the lease promise that the replica must still wait out
     * @param padding the number of no-op entries to append after the data
     * @param audit the text of the audit entry
     * @return the position of the configuration entry, which directly follows the audit entry
     */
    LogPosition copyAsNewGroup(
            ReplicaData content,
            Renumbering renumbering,
            long term,
            long longestPromiseNanos,
            long padding,
            String audit)
            throws IOException {
        ReplicaId self = target.replica(group).id();
        Membership alone = Membership.ofVoters(List.of(self));
        begin(
                provisional != null ? provisional : new Founding(uuid, alone, true),
                new HardState(term, null, longestPromiseNanos));
        copy(content, renumbering, alone);
        long time = Math.max(System.currentTimeMillis(), timestampMillis);
        pad(padding, term, time);
        Entry marker = new Entry(term, last.index() + 1, EntryKind.NO_OP, time, Payload.of(audit));
        Entry configuration =
                new Entry(
                        term,
                        last.index() + 2,
                        EntryKind.CONFIGURATION,
                        time,
                        MembershipFormat.encode(alone));
        append(List.of(marker, configuration));
        return configuration.position();
    }

    /** Creates a replica that receives the restored data from the first voter. */
    void createWithoutData() throws IOException {
        RecoveredReplica unused = target.replica(group); // creates it
        begin(provisional, HardState.INITIAL);
    }

    private void begin(@Nullable Founding founding, HardState hardState) throws IOException {
        target.append(
                new ReplicaWrite(
                        group, founding, hardState.term() == 0 ? null : hardState, 0, List.of()));
        target.sync();
    }

    private void copy(ReplicaData content, Renumbering renumbering, @Nullable Membership membership)
            throws IOException {
        SnapshotMeta snapshot = content.snapshot();
        if (snapshot != null) {
            snapshot(content, moved(snapshot, renumbering, membership));
        }
        content.entries(
                entries -> {
                    List<Entry> moved = new ArrayList<>(entries.size());
                    for (Entry entry : entries) {
                        moved.add(withMembership(renumbering.move(entry), membership));
                    }
                    append(moved);
                });
    }

    private Entry withMembership(Entry entry, @Nullable Membership membership) {
        return !forgetsMembers || membership == null || entry.kind() != EntryKind.CONFIGURATION
                ? entry
                : new Entry(
                        entry.term(),
                        entry.index(),
                        entry.kind(),
                        entry.timestampMillis(),
                        MembershipFormat.encode(membership));
    }

    private void pad(long padding, long term, long time) throws IOException {
        for (long left = padding; left > 0; left -= PADDED_AT_ONCE) {
            List<Entry> nothing = new ArrayList<>();
            for (long i = 1; i <= Math.min(left, PADDED_AT_ONCE); i++) {
                nothing.add(
                        new Entry(term, last.index() + i, EntryKind.NO_OP, time, Payload.EMPTY));
            }
            append(nothing);
        }
    }

    private static SnapshotMeta moved(
            SnapshotMeta meta, Renumbering renumbering, @Nullable Membership membership) {
        LogPosition position = renumbering.move(meta.position());
        return membership == null
                ? new SnapshotMeta(
                        position,
                        meta.configurationIndex(),
                        meta.membership(),
                        meta.timestampMillis(),
                        meta.byReference(),
                        meta.withoutCommands())
                : new SnapshotMeta(
                        position,
                        0,
                        membership,
                        meta.timestampMillis(),
                        meta.byReference(),
                        meta.withoutCommands());
    }

    private void snapshot(ReplicaData content, SnapshotMeta meta) throws IOException {
        target.snapshots().write(group, meta, out -> sections(content, out));
        target.append(new ReplicaWrite(group, null, null, 0, meta.position(), List.of()));
        target.sync();
        last = meta.position();
        timestampMillis = meta.timestampMillis();
    }

    private void sections(ReplicaData content, SnapshotWriter out) throws IOException {
        try (InputStream in = new BufferedInputStream(content.openSnapshot())) {
            SnapshotReader reader = new SnapshotReader(in, "the snapshot of group '" + group + "'");
            for (SnapshotSection section : SnapshotSection.values()) {
                OutputStream to = out.section(section);
                reader.section(section).transferTo(to);
            }
            reader.finish();
        }
    }

    private void append(List<Entry> entries) throws IOException {
        if (entries.isEmpty()) {
            return;
        }
        target.append(new ReplicaWrite(group, null, null, 0, entries));
        target.sync();
        Entry end = entries.get(entries.size() - 1);
        last = end.position();
        timestampMillis = Math.max(timestampMillis, end.timestampMillis());
    }
}
