package dev.lockstep.raft.rocksdb;

import static dev.lockstep.raft.rocksdb.ScriptedMachine.TEXT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeldCommitsTest {
    private static final String VALUE = "v".repeat(10_000);

    @TempDir Path root;

    private static Database database(ScriptedMachine machine) {
        return machine.store.batch().database();
    }

    @Test
    void commitsStayHeldThroughScansUntilASync() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            machine.store("a", 1);
            machine.store("b", 1);
            machine.run(tx -> assertThat(tx.scan(TEXT).map(Row::key)).containsExactly("a", "b"));
            assertThat(database(machine).latest().get(TEXT.encodeKey("a"))).isNull();

            machine.sync();
            database(machine).discard();

            assertThat(machine.open()).containsExactly(new Note(1, Payload.of("b")));
            assertThat(machine.contents()).isEqualTo("a,b");
        }
    }

    @Test
    void oneLimitCoversAllStores() throws IOException {
        List<ScriptedMachine> machines = new ArrayList<>();
        try {
            for (int store = 0; store < 12; store++) {
                ScriptedMachine machine = ScriptedMachine.opened(root.resolve("store" + store));
                machines.add(machine);
                for (int row = 0; row < (store == 0 ? 300 : 150); row++) {
                    String key = "k" + row;
                    machine.run(tx -> tx.put(TEXT, key, VALUE));
                    machine.commit(List.of());
                    assertThat(database(machine).held.bytes()).isLessThan(HeldCommits.MAX_BYTES);
                }
            }
            assertThat(machines.stream().mapToLong(each -> database(each).held.bytes()).sum())
                    .isBetween(HeldCommits.MAX_BYTES, HeldCommits.MAX_TOTAL_BYTES);
        } finally {
            machines.forEach(ScriptedMachine::close);
        }
    }

    @Test
    void commitThatFailsHalfwayIsNeverWritten() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            machine.store("a", 1);
            machine.sync();
            long hash = machine.stateHash().orElseThrow();
            machine.run(tx -> tx.put(TEXT, "b", "b"));

            assertThatThrownBy(() -> machine.commit(Arrays.asList((Note) null)))
                    .isInstanceOf(NullPointerException.class);
            assertThatThrownBy(machine::sync).hasMessageContaining("an earlier commit");

            assertThat(machine.open()).containsExactly(new Note(1, Payload.of("a")));
            assertThat(machine.contents()).isEqualTo("a");
            assertThat(machine.stateHash()).hasValue(hash);
        }
    }

    @Test
    void commandsSeeEveryRowWhileAnotherThreadSyncs() throws IOException {
        try (var machine = ScriptedMachine.opened(root)) {
            int rows = 0;
            for (int round = 0; round < 20; round++) {
                var sync = CompletableFuture.runAsync(() -> sync(machine));
                for (int left = 100; left > 0 && !sync.isDone(); left--) {
                    long expected = ++rows;
                    machine.store("k" + rows, 1);
                    machine.run(tx -> assertThat(tx.scan(TEXT).count()).isEqualTo(expected));
                }
                sync.join();
            }
        }
    }

    private static void sync(ScriptedMachine machine) {
        try {
            machine.sync();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
