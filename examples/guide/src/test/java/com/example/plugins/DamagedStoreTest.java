package com.example.plugins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.ReplicaWrite;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DamagedStoreTest {
    private static final GroupId GROUP = GroupId.of("orders");
    private static final List<Entry> ENTRIES =
            LongStream.rangeClosed(1, 6)
                    .mapToObj(i -> new Entry(i < 3 ? 1 : 2, i, EntryKind.COMMAND, i, Payload.of(i)))
                    .toList();

    private SqliteStore store;

    @BeforeEach
    void fill(@TempDir Path directory) throws IOException {
        store = (SqliteStore) SqliteStore.in(directory).open(new ClusterId("c"), NodeId.of("n1"));
        Membership members = Membership.ofVoters(List.of(store.replica(GROUP).id()));
        store.append(new ReplicaWrite(GROUP, null, new HardState(2, null), 0, ENTRIES));
        store.snapshots()
                .write(GROUP, new SnapshotMeta(new LogPosition(2, 3), 0, members, 3), out -> {});
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM entries WHERE idx = 3",
                "DELETE FROM entries WHERE idx = 6",
                "UPDATE entries SET payload = x'00' WHERE idx = 4",
                "UPDATE replicas SET last = 4",
                "DELETE FROM replicas"
            })
    void damageIsReported(String damage) throws IOException {
        store.db.update(damage);

        assertThatThrownBy(() -> store.replica(GROUP)).hasMessageContaining("LOG_CORRUPT");
    }

    @Test
    void copyRepairsALostRow() throws IOException {
        store.db.update("DELETE FROM entries WHERE idx = 5");
        assertThat(store.read(GROUP, 1, 1000)).isEqualTo(ENTRIES.subList(0, 4));

        store.append(
                new ReplicaWrite(GROUP, null, null, 0, null, ENTRIES.subList(4, 5), List.of()));

        assertThat(store.read(GROUP, 1, 1000)).isEqualTo(ENTRIES);
    }
}
