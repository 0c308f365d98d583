package dev.lockstep.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.bank.Query.GetAccount;
import dev.lockstep.examples.bank.Result.Account;
import dev.lockstep.examples.bank.Result.Status;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Note;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Covers interrupted conversions. The compatibility gate opens the real data of 0.2 and 0.4. */
class MigrationTest {
    private static final Note NOTE = new Note(7, Payload.of("position"));

    @TempDir private Path host;

    enum Crash {
        BEFORE_THE_RENAME,
        WHILE_COPYING,
        WHILE_DELETING
    }

    @ParameterizedTest
    @EnumSource
    void conversionContinuesAfterACrash(Crash crash) throws Exception {
        Path store = writeOldStore("shard-1", true);
        assertThat(Migration.clusterOf(host)).isEqualTo("bank");
        if (crash == Crash.WHILE_COPYING) {
            Files.move(store, host.resolve("shard-1" + Migration.SOURCE_SUFFIX));
            Files.createDirectories(
                    host.resolve("shard-1" + Migration.TARGET_SUFFIX + "/store/db-1"));
        } else if (crash == Crash.WHILE_DELETING) {
            Migration.convertStore(store);
            writeOldStore("shard-1" + Migration.SOURCE_SUFFIX, false);
        }

        Migration.convertStore(store);

        assertContents(store, List.of(NOTE), new Account(5, 0, 0));
        assertThat(host.toFile().list()).containsExactlyInAnyOrder("cluster", "shard-1");
        assertThat(Migration.clusterOf(host)).isEqualTo("bank");
    }

    @Test
    void copiesThatAnOperatorHasSetAsideStay() throws Exception {
        List<String> names = List.of("shard-1", "shard-1.old", "shard-1.new", "shard-2.old");
        for (String name : names) {
            writeOldStore(name, true);
        }

        Migration.convertStore(host.resolve("shard-1"));
        Migration.convertStore(host.resolve("shard-2"));

        assertThat(host.toFile().list()).containsExactlyInAnyOrderElementsOf(names);
    }

    @Test
    void rowsOfAnInterruptedRestoreAreDropped() throws Exception {
        Path store = writeOldStore("shard-1", false);

        Migration.convertStore(store);

        assertContents(store, List.of(), Status.NOT_FOUND);
    }

    @Test
    void oldSnapshotWithoutRowsEmptiesTheStore() throws Exception {
        Path store = writeOldStore("shard-1", true);
        Migration.convertStore(store);

        try (Ledger ledger = new Ledger(store)) {
            var unused = ledger.open();
            ledger.restore(new DataInputStream(new ByteArrayInputStream(new byte[1])));
            ledger.commit(List.of(NOTE));
            ledger.sync();
        }

        assertContents(store, List.of(NOTE), Status.NOT_FOUND);
    }

    private Path writeOldStore(String name, boolean hasNotes) throws RocksDBException {
        RocksDB.loadLibrary();
        try (RocksDB old = RocksDB.open(host.resolve(name).toString())) {
            old.put("account/bob".getBytes(UTF_8), "{\"balance\":5}".getBytes(UTF_8));
            if (hasNotes) {
                old.put("~note/7".getBytes(UTF_8), "position".getBytes(UTF_8));
            }
        }
        return host.resolve(name);
    }

    private static void assertContents(Path store, List<Note> notes, Result bob)
            throws IOException {
        try (Ledger ledger = new Ledger(store)) {
            assertThat(ledger.open()).isEqualTo(notes);
            Payload answer = ledger.query(Ledger.CODECS.queries().encode(new GetAccount("bob")));
            assertThat(Ledger.CODECS.results().decode(answer)).isEqualTo(bob);
        }
    }
}
