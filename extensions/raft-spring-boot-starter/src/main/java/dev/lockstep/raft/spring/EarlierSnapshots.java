package dev.lockstep.raft.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;

/** Refuses a caller's transaction that reads from a snapshot of the time before the lock. */
final class EarlierSnapshots {
    /** The SQLSTATE of an attempt to configure a transaction after its first statement. */
    private static final String ACTIVE_TRANSACTION = "25001";

    private EarlierSnapshots() {}

    /** Returns the connection of a thread's resource, if it is in a transaction. */
    static @Nullable Connection inTransaction(Object resource, boolean hasJpa) {
        Connection connection =
                resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null
                        ? holder.getConnection()
                        : hasJpa ? EarlierContexts.connectionOf(resource) : null;
        try {
            return connection == null || connection.getAutoCommit() ? null : connection;
        } catch (SQLException e) {
            throw new UncategorizedSQLException("inspecting the caller's connection", null, e);
        }
    }

    static void check(Connection connection, LockedMethod method) {
        try {
            if (mayHaveSnapshot(connection)) {
                throw method.unguardable(
                        "its caller's transaction began before the lock, with an isolation level"
                                + " that hides later commits. Call the method before that transaction"
                                + " uses the database, or begin it with @Transactional(isolation ="
                                + " READ_COMMITTED)");
            }
        } catch (SQLException e) {
            throw new UncategorizedSQLException(method + " did not run", null, e);
        }
    }

    /** Sets the level that the transaction already has, which fails once it has run a statement. */
    private static boolean mayHaveSnapshot(Connection connection) throws SQLException {
        int level = connection.getTransactionIsolation();
        if (level <= Connection.TRANSACTION_READ_COMMITTED) {
            return false;
        }
        try {
            switch (connection.getMetaData().getDatabaseProductName()) {
                case "PostgreSQL" -> connection.setTransactionIsolation(level);
                case "MariaDB", "MySQL" -> {
                    if (level
                            == Connection
                                    .TRANSACTION_REPEATABLE_READ) { // above it, reads lock their
                        // rows
                        try (Statement statement = connection.createStatement()) {
                            statement.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
                        }
                    }
                }
                default -> {
                    return true; // others may commit the transaction on such an attempt
                }
            }
            return false;
        } catch (SQLException e) {
            if (ACTIVE_TRANSACTION.equals(e.getSQLState())) {
                return true;
            }
            throw e;
        }
    }
}
