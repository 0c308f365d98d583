package com.example.inventory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** A connection to the manual's table {@code stock}, which runs the manual's own SQL. */
final class FencedStock implements AutoCloseable {
    static final int INITIAL = 1_000_000;
    static final List<String> SALE = statements("guides/locks.md", 0);
    static final List<String> WRITER = statements("reference/coordination.md", 0);
    static final List<String> READER = statements("reference/coordination.md", 1);

    private final Connection database;

    FencedStock(String url) {
        try {
            database = DriverManager.getConnection(url);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    static FencedStock inMemory() {
        return create("jdbc:sqlite::memory:");
    }

    static FencedStock create(String url) {
        FencedStock stock = new FencedStock(url);
        stock.update(
                "CREATE TABLE stock (item VARCHAR(20) PRIMARY KEY, quantity INT,"
                        + " token BIGINT NOT NULL DEFAULT 0, write_token BIGINT NOT NULL DEFAULT 0)");
        for (String item : List.of("apple", "pear")) {
            stock.update(
                    "INSERT INTO stock (item, quantity) VALUES ('" + item + "', " + INITIAL + ")");
        }
        return stock;
    }

    private static List<String> statements(String page, int block) {
        try {
            String text = Files.readString(Path.of("../../docs", page));
            String sql = text.split("```sql", -1)[block + 1].split("```", 2)[0];
            return sql.lines().filter(line -> !line.isBlank()).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** One holder's pass through a block of statements. Its write subtracts one from its read. */
    final class Access {
        private final List<String> block;
        private final Deque<String> remaining;
        private final String item;
        private final long token;
        private int quantity;
        private boolean refused;

        private Access(List<String> block, String item, long token) {
            this.block = block;
            this.remaining = new ArrayDeque<>(block);
            this.item = item;
            this.token = token;
        }

        /** Runs the next statement, unless the access has ended. */
        void step() {
            if (refused || remaining.isEmpty()) {
                return;
            }
            String sql =
                    remaining
                            .element()
                            .replace(":item", "'" + item + "'")
                            .replace(":token", Long.toString(token))
                            .replace(":quantity", Integer.toString(quantity - 1));
            if (sql.startsWith("SELECT")) {
                Optional<Integer> row = select(sql);
                refused = row.isEmpty();
                quantity = row.orElse(0);
            } else {
                refused = update(sql) == 0 && !block.equals(READER);
            }
            remaining.remove();
        }

        /** Runs the remaining statements, and returns whether the database accepted them. */
        boolean finish() {
            block.forEach(statement -> step());
            return !refused;
        }

        int quantityRead() {
            return quantity;
        }
    }

    Access access(List<String> block, String item, long token) {
        return new Access(block, item, token);
    }

    /** Sells one of each item in a transaction, and returns whether it committed. */
    boolean sell(List<String> block, long token, String... items) {
        update("BEGIN");
        boolean accepted =
                Arrays.stream(items).allMatch(item -> access(block, item, token).finish());
        update(accepted ? "COMMIT" : "ROLLBACK");
        return accepted;
    }

    int applesSold() {
        return INITIAL - select("SELECT quantity FROM stock WHERE item = 'apple'").orElseThrow();
    }

    int update(String sql) {
        try (Statement statement = database.createStatement()) {
            return statement.executeUpdate(sql);
        } catch (SQLException e) {
            throw new IllegalStateException(sql, e);
        }
    }

    private Optional<Integer> select(String sql) {
        try (Statement statement = database.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? Optional.of(rows.getInt(1)) : Optional.empty();
        } catch (SQLException e) {
            throw new IllegalStateException(sql, e);
        }
    }

    @Override
    public void close() throws SQLException {
        database.close();
    }
}
