package dev.lockstep.raft.shards;

import dev.lockstep.raft.core.history.Lineage;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * A group's backup, which restores onto a simulated disk as the storage tool does onto a real one.
 * It raises no position, so the former history's reports are ahead of the new one's.
 */
record SimulatedBackup(BackupReader reader) {
    static SimulatedBackup save(Backup backup, Path file) throws IOException {
        try (backup;
                InputStream in = backup.stream()) {
            Files.write(file, in.readAllBytes());
        }
        return new SimulatedBackup(BackupReader.open(file));
    }

    /** Restores for the listed voters, or for the backup's own if none is listed. */
    void restore(LogStore store, List<String> listed, RandomGenerator random) throws IOException {
        List<NodeId> voters =
                listed.isEmpty()
                        ? Nodes.of(reader.header().membership().voters())
                        : Nodes.parse(listed);
        NodeId self = store.identity().node();
        if (!voters.contains(self)) {
            return;
        }
        GroupId group = reader.header().group();
        Membership alone = Membership.ofVoters(List.of(store.replica(group).id()));
        Founding founding =
                voters.size() == 1
                        ? new Founding(
                                new UUID(
                                        Lineage.next(reader.header().founding(), random.nextLong()),
                                        group.key()),
                                alone,
                                true)
                        : Founding.provisional(reader.header().founding(), voters);
        if (!self.equals(voters.get(0))) {
            write(store, new ReplicaWrite(group, founding, null, 0, List.of()));
            return;
        }
        long term = reader.header().term() + 1;
        write(store, new ReplicaWrite(group, founding, new HardState(term, null, 0), 0, List.of()));
        SnapshotMeta old = reader.snapshot();
        SnapshotMeta meta =
                new SnapshotMeta(
                        old.position(),
                        0,
                        alone,
                        old.timestampMillis(),
                        false,
                        old.withoutCommands());
        store.snapshots().write(group, meta, this::copySections);
        write(store, new ReplicaWrite(group, null, null, 0, meta.position(), List.of()));
        Entry configuration =
                new Entry(
                        term,
                        meta.position().index() + 1,
                        EntryKind.CONFIGURATION,
                        meta.timestampMillis(),
                        MembershipFormat.encode(alone));
        write(store, new ReplicaWrite(group, null, null, 0, List.of(configuration)));
    }

    private void copySections(SnapshotWriter out) throws IOException {
        try (InputStream in = reader.openSnapshot()) {
            SnapshotReader sections = new SnapshotReader(in, "the backup");
            for (SnapshotSection section : SnapshotSection.values()) {
                sections.section(section).transferTo(out.section(section));
            }
            sections.finish();
        }
    }

    private static void write(LogStore store, ReplicaWrite write) throws IOException {
        store.append(write);
        store.sync();
    }
}
