package com.example.plugins;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The replicas and their entries, as rows. Commits nothing, and is not thread-safe. */
final class LogTables {
    private static final int PAGE_ROWS = 64;

    private final Database db;

    private record Row(
            ReplicaId id,
            @Nullable Founding founding,
            HardState hard,
            LogPosition base,
            long last,
            long millis) {}

    LogTables(Database db) throws IOException {
        this.db = db;
        db.update(
                """
                CREATE TABLE IF NOT EXISTS replicas (grp TEXT PRIMARY KEY, id TEXT, listed INT,
                  founding TEXT, founders BLOB, complete INT, term INT, vote TEXT, promise INT,
                  base_term INT DEFAULT 0, base INT DEFAULT 0, last INT DEFAULT 0, millis INT DEFAULT 0)
                """);
        db.update(
                """
                CREATE TABLE IF NOT EXISTS entries (grp TEXT, idx INT, term INT, kind TEXT,
                  millis INT, crc INT, weight INT, payload BLOB, PRIMARY KEY (grp, idx))
                """);
    }

    List<GroupId> groups() {
        return db.query(row -> GroupId.of(row.getString(1)), "SELECT grp FROM replicas");
    }

    void create(GroupId group, ReplicaId id, boolean isListed) throws IOException {
        db.update(
                "INSERT INTO replicas (grp, id, listed) VALUES (?, ?, ?)",
                group,
                Identities.format(id),
                isListed);
    }

    void delete(GroupId group) throws IOException {
        db.update("DELETE FROM entries WHERE grp = ?", group);
        db.update("DELETE FROM replicas WHERE grp = ?", group);
    }

    List<StoredReplica> list() {
        return db.query(
                row ->
                        new StoredReplica(
                                GroupId.of(row.getString(1)),
                                Identities.parseReplica(row.getString(2)),
                                row.getLong(3),
                                0),
                "SELECT grp, id, last - base FROM replicas WHERE listed ORDER BY grp");
    }

    void write(ReplicaWrite write) throws IOException {
        GroupId group = write.group();
        Row before = row(group);
        LogPosition base = write.base() == null ? before.base() : write.base();
        long kept = write.truncateFrom() == 0 ? before.last() : write.truncateFrom() - 1;
        kept = Math.max(base.index(), Math.min(kept, before.last()));
        long last = kept;
        long millis = before.millis();
        for (Entry entry : write.entries()) { // before the first change
            if (entry.index() != ++last) {
                throw new IllegalArgumentException("expected entry " + last + ", not " + entry);
            }
            millis = Math.max(millis, entry.timestampMillis());
        }
        Founding founding = write.founding();
        if (founding != null) {
            byte[] founders = MembershipFormat.encode(founding.initial()).toByteArray();
            set(
                    group,
                    "founding = ?, founders = ?, complete = ?",
                    founding.uuid(),
                    founders,
                    founding.complete());
        }
        HardState hard = write.hardState();
        if (hard != null) {
            String vote = hard.vote() == null ? null : Identities.format(hard.vote());
            set(
                    group,
                    "term = ?, vote = ?, promise = ?",
                    hard.term(),
                    vote,
                    hard.longestPromiseNanos());
        }
        db.update("DELETE FROM entries WHERE grp = ? AND idx > ?", group, kept);
        db.update("DELETE FROM entries WHERE grp = ? AND idx <= ?", group, base.index());
        for (List<Entry> entries : List.of(write.copies(), write.entries())) {
            for (Entry entry : entries) {
                db.update(
                        "REPLACE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
                        group,
                        entry.index(),
                        entry.term(),
                        entry.kind().name(),
                        entry.timestampMillis(),
                        checksum(entry),
                        entry.weightBytes(),
                        entry.payload().toByteArray());
            }
        }
        set(
                group,
                "listed = 1, base_term = ?, base = ?, last = ?, millis = ?",
                base.term(),
                base.index(),
                last,
                millis);
    }

    private void set(GroupId group, String columns, @Nullable Object... values) throws IOException {
        // A group's name contains no quotes.
        db.update("UPDATE replicas SET " + columns + " WHERE grp = '" + group + "'", values);
    }

    List<Entry> read(GroupId group, long from, int maxBytes) throws IOException {
        Row row = row(group);
        if (from <= row.base().index() || from > row.last()) {
            throw new IllegalArgumentException("entry " + from + " is not in the log of " + group);
        }
        String sql =
                """
                SELECT * FROM entries WHERE grp = ?1 AND idx IN (SELECT idx FROM (
                  SELECT idx, SUM(weight) OVER (ORDER BY idx) AS total FROM entries
                  WHERE grp = ?1 AND idx >= ?2 AND idx < ?2 + ?3) WHERE idx = ?2 OR total <= ?4)
                ORDER BY idx
                """;
        List<Entry> page = new ArrayList<>();
        for (Checked each : db.query(LogTables::entry, sql, group, from, PAGE_ROWS, maxBytes)) {
            if (each.isIntact() && each.entry().index() == from + page.size()) {
                page.add(each.entry());
            }
        }
        if (page.isEmpty()) { // the host then asks another member for a copy
            throw corrupt("entry " + from + " of group " + group + " is missing or corrupt");
        }
        return page;
    }

    WrittenLog written(GroupId group) {
        Row row = row(group);
        List<LogPosition> terms =
                db.query(
                        first -> new LogPosition(first.getLong(1), first.getLong(2)),
                        "SELECT term, MIN(idx) FROM entries WHERE grp = ? GROUP BY term ORDER BY 1",
                        group);
        return new WrittenLog(row.hard(), row.base(), terms, row.last());
    }

    /** Reads the whole log, so that any damage is found, and returns its configurations. */
    List<Entry> verify(GroupId group) throws IOException {
        Row row = row(group);
        String beyond = "SELECT 1 FROM entries WHERE grp = ? AND idx > ?";
        if (!db.query(found -> true, beyond, group, row.last()).isEmpty()) {
            throw corrupt("the log of group " + group + " continues after its last index");
        }
        List<Entry> configurations = new ArrayList<>();
        for (long next = row.base().index() + 1; next <= row.last(); ) {
            List<Entry> page = read(group, next, 1 << 20);
            page.stream()
                    .filter(entry -> entry.kind() == EntryKind.CONFIGURATION)
                    .forEach(configurations::add);
            next += page.size();
        }
        return configurations;
    }

    RecoveredReplica recover(
            GroupId group, @Nullable SnapshotMeta snapshot, @Nullable Fault beganAnew)
            throws IOException {
        Row row = row(group);
        Fault damage =
                snapshot != null || row.base().index() == 0
                        ? null
                        : new Fault(
                                Fault.Code.SNAPSHOT_CORRUPT,
                                "the snapshot of " + group + " is lost");
        return new RecoveredReplica(
                row.id(),
                row.founding(),
                row.hard(),
                snapshot,
                row.base(),
                written(group).terms(),
                row.last(),
                row.millis(),
                verify(group),
                List.of(),
                damage,
                beganAnew);
    }

    private Row row(GroupId group) {
        return db.query(LogTables::row, "SELECT * FROM replicas WHERE grp = ?", group).stream()
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException(group + " has no replica"));
    }

    private static Row row(ResultSet row) throws SQLException {
        String founding = row.getString("founding");
        String vote = row.getString("vote");
        return new Row(
                Identities.parseReplica(row.getString("id")),
                founding == null
                        ? null
                        : new Founding(
                                UUID.fromString(founding),
                                MembershipFormat.decode(Payload.wrap(row.getBytes("founders"))),
                                row.getBoolean("complete")),
                new HardState(
                        row.getLong("term"),
                        vote == null ? null : Identities.parseReplica(vote),
                        row.getLong("promise")),
                new LogPosition(row.getLong("base_term"), row.getLong("base")),
                row.getLong("last"),
                row.getLong("millis"));
    }

    private record Checked(Entry entry, boolean isIntact) {}

    private static Checked entry(ResultSet row) throws SQLException {
        byte[] bytes = row.getBytes("payload");
        Entry entry =
                new Entry(
                        row.getLong("term"),
                        row.getLong("idx"),
                        EntryKind.valueOf(row.getString("kind")),
                        row.getLong("millis"),
                        bytes == null ? Payload.EMPTY : Payload.wrap(bytes));
        return new Checked(entry, checksum(entry) == row.getLong("crc"));
    }

    /** SQLite has no checksums of its own. */
    private static long checksum(Entry entry) {
        CRC32C crc = new CRC32C();
        Payload.of(
                        entry.term()
                                + " "
                                + entry.index()
                                + " "
                                + entry.kind().name()
                                + " "
                                + entry.timestampMillis())
                .addTo(crc);
        entry.payload().addTo(crc);
        return crc.getValue();
    }

    static StorageException corrupt(String message) {
        return new StorageException(new Fault(Fault.Code.LOG_CORRUPT, message));
    }
}
