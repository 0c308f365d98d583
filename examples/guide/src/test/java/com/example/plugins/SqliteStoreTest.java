package com.example.plugins;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.testkit.contract.StorageContract;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SqliteStoreTest extends StorageContract {
    @Override
    protected Storage storage(Path directory) {
        return SqliteStore.in(directory);
    }

    @Override
    protected void crash(LogStore store) throws IOException {
        store.close(); // discards what is not committed
    }

    @Test
    void commitsUseTheFullSyncOfMacOs(@TempDir Path directory) throws IOException {
        try (Database db = new Database(directory.resolve("test.db"))) {
            assertThat(db.query(row -> row.getInt(1), "PRAGMA fullfsync")).containsExactly(1);
        }
    }

    /** SQLite checks a deferred foreign key in the commit. */
    @Override
    protected void failNextSync(LogStore store) throws IOException {
        Database db = ((SqliteStore) store).db;
        db.update("CREATE TABLE orphan (name REFERENCES records DEFERRABLE INITIALLY DEFERRED)");
        db.update("INSERT INTO orphan VALUES ('missing')");
    }
}
