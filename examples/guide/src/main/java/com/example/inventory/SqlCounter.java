package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A counter whose state is in an H2 database. */
final class SqlCounter implements DurableStateMachine, AutoCloseable {
    private final Connection db;
    private final Connection checkpoints;

    /** Takes two connections to one database. Call {@link #close} after the group has stopped. */
    SqlCounter(Connection db, Connection checkpoints) throws SQLException {
        this.db = db;
        this.checkpoints = checkpoints;
        db.setAutoCommit(false);
        execute(db, "CREATE TABLE IF NOT EXISTS counter (id INT PRIMARY KEY, n BIGINT)");
        execute(db, "CREATE TABLE IF NOT EXISTS notes (k BIGINT PRIMARY KEY, v VARBINARY)");
    }

    @Override
    public List<Note> open() throws IOException {
        execute(db, "ROLLBACK");
        try (Statement select = db.createStatement();
                ResultSet rows = select.executeQuery("SELECT k, v FROM notes")) {
            List<Note> notes = new ArrayList<>();
            while (rows.next()) {
                notes.add(new Note(rows.getLong(1), Payload.wrap(rows.getBytes(2))));
            }
            return notes;
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void commit(List<Note> notes) {
        for (Note note : notes) {
            Payload value = note.value();
            if (value == null) {
                execute(db, "DELETE FROM notes WHERE k = ?", note.key());
            } else {
                execute(db, "MERGE INTO notes VALUES (?, ?)", note.key(), value.toByteArray());
            }
        }
        execute(db, "COMMIT");
    }

    @Override
    public void sync() { // runs on another thread, so it has its own connection
        execute(checkpoints, "CHECKPOINT SYNC");
    }

    @Override
    public void clear() {
        execute(db, "DELETE FROM counter");
        execute(db, "DELETE FROM notes");
        execute(db, "COMMIT");
    }

    @Override
    public Payload apply(Command command) {
        Payload amount = command.payload();
        long value = load() + (amount.size() == Long.BYTES ? amount.asLong() : 0);
        store(value);
        return Payload.of(value);
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(load());
    }

    @Override
    public SnapshotSource snapshot() {
        long value = load();
        return out -> out.writeLong(value);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        store(in.readLong()); // the commit that follows ends this transaction
    }

    @Override
    public void close() throws SQLException {
        try (checkpoints) {
            db.close();
        }
    }

    private long load() {
        try (Statement select = db.createStatement();
                ResultSet row = select.executeQuery("SELECT n FROM counter")) {
            return row.next() ? row.getLong(1) : 0;
        } catch (SQLException e) {
            throw new IllegalStateException("cannot read the counter", e);
        }
    }

    private void store(long value) {
        execute(db, "MERGE INTO counter VALUES (1, ?)", value);
    }

    private static void execute(Connection connection, String sql, Object... parameters) {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.execute();
        } catch (SQLException e) {
            throw new IllegalStateException("statement failed: " + sql, e);
        }
    }
}
