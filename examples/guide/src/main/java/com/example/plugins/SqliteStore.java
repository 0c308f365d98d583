package com.example.plugins;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A log store in one SQLite database, with its snapshots in files. Appends join an open
 * transaction, which a sync commits. One lock keeps any commit from splitting a write.
 */
final class SqliteStore implements LogStore {
    final Database db;
    private final HostIdentity identity;
    private final LogTables log;
    private final SnapshotFolder snapshots;

    static Storage in(Path directory) {
        return (cluster, node) -> {
            Database db = new Database(SnapshotFolder.create(directory).resolve("raft.db"));
            try {
                return new SqliteStore(db, directory, cluster, node);
            } catch (IOException | RuntimeException e) {
                db.close();
                throw e;
            }
        };
    }

    private SqliteStore(Database db, Path directory, ClusterId cluster, NodeId node)
            throws IOException {
        this.db = db;
        db.update("CREATE TABLE IF NOT EXISTS records (name TEXT PRIMARY KEY, value TEXT)");
        String stored = db.get("identity");
        HostIdentity last =
                stored == null
                        ? new HostIdentity(cluster, node, UUID.randomUUID(), 0, 0)
                        : Identities.parseHost(stored);
        if (!last.cluster().equals(cluster) || !last.node().equals(node)) {
            String owner = "node " + last.node() + " of cluster " + last.cluster();
            throw new StorageException(
                    new Fault(Fault.Code.WRONG_DIRECTORY, directory + " belongs to " + owner));
        }
        identity = last.next(new SecureRandom().nextLong());
        log = new LogTables(db);
        db.put("identity", Identities.format(identity));
        db.commit();
        snapshots = new SnapshotFolder(directory.resolve("snapshots"));
    }

    @Override
    public HostIdentity identity() {
        return identity;
    }

    @Override
    public synchronized RecoveredReplica replica(GroupId group, boolean asWitness)
            throws IOException {
        boolean wasRemoved = db.get("removed " + group) != null;
        if (!log.groups().contains(group)) {
            if (log.groups().stream().anyMatch(other -> other.key() == group.key())) {
                throw new IllegalArgumentException(group + " has the key of another group");
            }
            if (wasRemoved) {
                snapshots.deleteAll(group); // a crash may have interrupted the removal
            } else if (!snapshots.list(group).isEmpty()) {
                throw LogTables.corrupt("group " + group + " has snapshots, but its log is lost");
            }
            log.create(group, Identities.newReplica(identity.node(), asWitness), wasRemoved);
        }
        WrittenLog written = log.written(group);
        SnapshotMeta snapshot = snapshots.latest(group, written.base().index());
        LogPosition at = snapshot == null ? written.base() : snapshot.position();
        if (written.termAt(at.index()) != at.term()) { // a crash has interrupted an installation
            log.verify(group); // a lost row would look the same
            log.write(new ReplicaWrite(group, null, null, 1, at, List.of()));
        }
        sync();
        Fault lost = new Fault(Fault.Code.AMNESIA, "the replica of " + group + " was removed");
        return log.recover(group, snapshot, wasRemoved ? lost : null);
    }

    @Override
    public synchronized List<StoredReplica> replicas() {
        return log.list();
    }

    @Override
    public synchronized void remove(GroupId group) throws IOException {
        if (log.groups().contains(group) || recordedFault(group) != null) {
            log.delete(group);
            db.put("removed " + group, true);
            db.put("cleared " + group, true);
            db.delete("fault " + group);
            db.delete("difference " + group);
            db.delete("hash " + group);
            sync();
            snapshots.deleteAll(group);
        }
    }

    @Override
    public synchronized void append(ReplicaWrite write) throws IOException {
        db.checkUsable();
        log.write(write);
    }

    @Override
    public synchronized void sync() throws IOException {
        db.checkUsable();
        db.commit();
    }

    @Override
    public synchronized List<Entry> read(GroupId group, long from, int maxBytes)
            throws IOException {
        return log.read(group, from, maxBytes);
    }

    @Override
    public synchronized WrittenLog written(GroupId group) {
        return log.written(group);
    }

    @Override
    public synchronized void recordFault(@Nullable GroupId group, Fault fault) throws IOException {
        if (group == null) {
            db.delete("cleared *");
        }
        db.put(group == null ? "fault" : "fault " + group, fault.code() + " " + fault.message());
        db.commit(); // also after a failed sync
    }

    @Override
    public synchronized @Nullable Fault recordedFault(GroupId group) {
        String own = db.get("fault " + group);
        String text = own != null || db.get("cleared " + group) != null ? own : db.get("fault");
        String[] parts = text == null ? null : text.split(" ", 2);
        return parts == null ? null : new Fault(Fault.Code.valueOf(parts[0]), parts[1]);
    }

    @Override
    public synchronized void recordDifference(GroupId group, OptionalLong scheme)
            throws IOException {
        db.delete("difference " + group);
        if (scheme.isPresent()) {
            db.put("difference " + group, scheme.getAsLong());
        }
        db.commit();
    }

    @Override
    public synchronized OptionalLong recordedDifference(GroupId group) {
        String scheme = db.get("difference " + group);
        return scheme == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(scheme));
    }

    @Override
    public PeerBoots peerBoots() {
        return (peer, callback) -> new Thread(() -> callback.accept(meet(peer))).start();
    }

    private synchronized @Nullable Fault meet(HostIdentity peer) {
        String name = "peer " + peer.node() + " " + peer.incarnation();
        try {
            String seen = db.get(name);
            Fault conflict = seen == null ? null : peer.conflictWith(Identities.parseHost(seen));
            if (conflict == null) {
                db.put(name, Identities.format(peer.withoutPast()));
                db.commit();
            }
            return conflict;
        } catch (IOException | UncheckedIOException e) {
            return new Fault(Fault.Code.STORAGE_FAILED, "a peer's boot was not recorded: " + e);
        }
    }

    @Override
    public synchronized void recordHash(GroupId group, Payload record) throws IOException {
        db.put("hash " + group, HexFormat.of().formatHex(record.toByteArray()));
        db.commit();
    }

    @Override
    public synchronized Payload recordedHash(GroupId group) {
        String record = db.get("hash " + group);
        return record == null ? Payload.EMPTY : Payload.wrap(HexFormat.of().parseHex(record));
    }

    @Override
    public synchronized void recordCapabilities(Payload record) throws IOException {
        db.put("capabilities", HexFormat.of().formatHex(record.toByteArray()));
        db.commit();
    }

    @Override
    public synchronized Payload recordedCapabilities() {
        String record = db.get("capabilities");
        return record == null ? Payload.EMPTY : Payload.wrap(HexFormat.of().parseHex(record));
    }

    @Override
    public SnapshotStore snapshots() {
        return snapshots;
    }

    @Override
    public synchronized void close() throws IOException {
        db.close();
    }
}
