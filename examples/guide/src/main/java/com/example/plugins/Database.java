package com.example.plugins;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One SQLite connection with one open transaction, and a table of named values. Not thread-safe.
 */
final class Database implements AutoCloseable {
    private static final String SETTINGS =
            "?locking_mode=EXCLUSIVE&busy_timeout=0&journal_mode=WAL&synchronous=FULL"
                    + "&foreign_keys=true";
    private static final int SQLITE_BUSY = 5;

    private final Connection connection;
    private @Nullable SQLException failure;

    interface Mapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    Database(Path file) throws IOException {
        try {
            connection = DriverManager.getConnection("jdbc:sqlite:" + file + SETTINGS);
            // macOS needs it for durability. The driver's own setting misspells it.
            update("PRAGMA fullfsync = ON");
            connection.setAutoCommit(false);
        } catch (SQLException e) {
            boolean isLocked = e.getErrorCode() == SQLITE_BUSY;
            Fault.Code code = isLocked ? Fault.Code.DIRECTORY_LOCKED : Fault.Code.STORAGE_FAILED;
            throw new StorageException(new Fault(code, file + ": " + e.getMessage()), e);
        }
    }

    <T> List<T> query(Mapper<T> mapper, String sql, @Nullable Object... values) {
        try (PreparedStatement statement = connection.prepareStatement(sql);
                ResultSet rows = bind(statement, values).executeQuery()) {
            List<T> all = new ArrayList<>();
            while (rows.next()) {
                all.add(mapper.map(rows));
            }
            return all;
        } catch (SQLException e) {
            throw new UncheckedIOException(new IOException(e));
        }
    }

    void update(String sql, @Nullable Object... values) throws IOException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, values).execute();
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    private static PreparedStatement bind(PreparedStatement statement, @Nullable Object[] values)
            throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }

    @Nullable String get(String name) {
        String sql = "SELECT value FROM records WHERE name = ?";
        return query(row -> row.getString(1), sql, name).stream().findAny().orElse(null);
    }

    void put(String name, Object value) throws IOException {
        update("REPLACE INTO records VALUES (?, ?)", name, value.toString());
    }

    void delete(String pattern) throws IOException {
        update("DELETE FROM records WHERE name GLOB ?", pattern);
    }

    /** Makes all changes durable. */
    void commit() throws IOException {
        try {
            connection.commit();
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** Throws if a failure has discarded changes, which a later commit must not hide. */
    void checkUsable() throws IOException {
        if (failure != null) {
            throw new IOException("an earlier write has failed", failure);
        }
    }

    private IOException failed(SQLException cause) {
        failure = cause;
        try {
            connection.rollback();
        } catch (SQLException e) {
            cause.addSuppressed(e);
        }
        return new IOException(cause);
    }

    /** Discards the changes since the last commit. */
    @Override
    public void close() throws IOException {
        try {
            connection.close();
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }
}
