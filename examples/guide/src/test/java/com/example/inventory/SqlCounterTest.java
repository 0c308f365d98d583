package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.crash.Kills;
import com.example.crash.Writer;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Main;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SqlCounterTest {
    @TempDir Path root;

    public static final class CounterWriter extends Writer {
        @Override
        protected StateMachine machine(Path directory) throws SQLException {
            return new SqlCounter(connect(directory.resolve("counter.db")));
        }
    }

    private static Connection connect(Path file) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + file);
    }

    @Test
    @Tag("long")
    void killedProcessKeepsEachAcknowledgedCommandOnce() throws IOException {
        Kills.assertSurvived(CounterWriter.class, root);
    }

    /** A kill cannot show a missing fsync, because it keeps the operating system's cache. */
    @Test
    void eachCommitIsSynced() throws SQLException {
        Connection db = connect(root.resolve("counter.db"));
        try (var counter = new SqlCounter(db);
                var statement = db.createStatement()) {
            counter.commit(List.of());
            var setting = statement.executeQuery("PRAGMA synchronous");
            assertThat(setting.next()).isTrue();
            assertThat(setting.getInt(1)).as("2 means FULL").isEqualTo(2);
        }
    }

    @Test
    void hashChangesWithTheState() throws SQLException {
        try (var counter = new SqlCounter(connect(root.resolve("counter.db")))) {
            assertThat(counter.stateHash()).as("0 means an empty store").hasValue(0);
            counter.apply(new Command(new LogPosition(1, 1), 0, Payload.of(5L)));
            assertThat(counter.stateHash().orElseThrow()).isNotZero();
        }
    }

    @Test
    @Tag("slow")
    void h2IsRefused() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            assertThatThrownBy(() -> new SqlCounter(h2))
                    .hasMessage("the counter needs SQLite, not H2");
        }
    }

    @Test
    @Tag("slow")
    void newDatabaseIsRebuiltFromACompleteLog() throws Exception {
        writeToOldDatabase(false);
        try (var counter = new SqlCounter(connect(root.resolve("new.db")));
                RaftHost host = start()) {
            assertThat(host.open("counter", counter).read(Payload.EMPTY).join().asLong())
                    .isEqualTo(12);
        }
    }

    @Test
    @Tag("slow")
    void newDatabaseNeedsABackupIfTheLogIsCompacted() throws Exception {
        writeToOldDatabase(true);
        try (var counter = new SqlCounter(connect(root.resolve("new.db")));
                RaftHost host = start()) {
            RaftGroup group = host.open("counter", counter);
            assertThatThrownBy(() -> group.read(Payload.EMPTY).join())
                    .hasMessageContaining(Fault.Code.STATE_MISMATCH.name());
        }

        Path restored = root.resolve("restored");
        String[] restore = {
            "restore",
            root.resolve("backup").toString(),
            "--into=" + restored,
            "--cluster=shop2",
            "--node=n1",
            "--voters=n1",
            "--yes"
        };
        try (var counter = new SqlCounter(connect(root.resolve("old.db")));
                RaftHost host = start()) {
            RaftGroup group = host.open("counter", counter);
            group.awaitReady().join();
            try (Backup backup = group.backup().join()) {
                backup.saveTo(root.resolve("backup"), false);
            }
        }
        assertThat(Main.commandLine().execute(restore)).isZero();
        try (var counter = new SqlCounter(connect(root.resolve("new.db")));
                RaftHost host = Writer.start("shop2", FileStorage.in(restored))) {
            assertThat(host.open("counter", counter).read(Payload.EMPTY).join().asLong())
                    .isEqualTo(12);
        }
    }

    private void writeToOldDatabase(boolean compacts) throws Exception {
        try (var counter = new SqlCounter(connect(root.resolve("old.db")));
                RaftHost host = start()) {
            RaftGroup group = host.open("counter", counter);
            group.propose(Payload.of(5L)).join();
            if (compacts) {
                group.snapshot().join();
            }
            group.propose(Payload.of(7L)).join();
        }
    }

    private RaftHost start() throws IOException {
        return Writer.start(
                "shop", FileStorage.in(root.resolve("raft")).withSegmentBytes(64 << 10));
    }
}
