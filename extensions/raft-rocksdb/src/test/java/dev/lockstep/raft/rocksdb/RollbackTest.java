package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventSink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@link StoreModelTest} does not show of a rollback. */
class RollbackTest {
    private static final Table<String, String> PLANS = new Words("free").table();

    @TempDir Path root;
    private ScriptedMachine machine;

    @BeforeEach
    void open() throws IOException {
        machine = new ScriptedMachine(root);
        machine.tables = List.of(PLANS);
        machine.open();
        machine.checkData();
    }

    @AfterEach
    void close() {
        machine.close();
    }

    @Test
    void discardedRowsLeaveNoFindingAndNoPendingBytes() {
        machine.run(tx -> tx.put(PLANS, "kept", "gold"));
        var findings = machine.storeFindings();
        long bytes = machine.pendingWriteBytes();

        machine.run(
                tx -> {
                    tx.put(PLANS, "kept", "silver");
                    tx.put(PLANS, "discarded", "silver");
                    tx.rollback();
                });

        assertThat(machine.storeFindings()).hasSize(1).isEqualTo(findings);
        assertThat(machine.pendingWriteBytes()).isEqualTo(bytes);
    }

    @Test
    void eventKeepsItsBytesIfTheCommandReusesThem() {
        List<Payload> published = new ArrayList<>();
        byte[] buffer = {'a'};
        machine.run(
                tx -> {
                    tx.events().publish("topic", Payload.wrap(buffer));
                    buffer[0] = 'b';
                },
                (topic, data) -> published.add(data));

        assertThat(published).containsExactly(Payload.of("a"));
    }

    @Test
    void transactionOfAnEarlierCommandIsRefused() {
        List<Transaction> leaked = new ArrayList<>();
        machine.run(leaked::add);

        assertThatThrownBy(leaked.get(0)::rollback).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void sinkOfAnEarlierCommandBelongsToTheRunningOne() {
        List<EventSink> sinks = new ArrayList<>();
        List<String> published = new ArrayList<>();
        machine.run(tx -> sinks.add(tx.events()));
        machine.run(
                tx -> {
                    sinks.get(0).publish("discarded", Payload.EMPTY);
                    tx.rollback();
                    sinks.get(0).publish("kept", Payload.EMPTY);
                },
                (topic, data) -> published.add(topic));

        assertThat(published).containsExactly("kept");
    }

    @Test
    void discardedRowsLeaveNoEvidenceForTheNextRelease() throws Exception {
        machine.commit(List.of());
        var before = ModelReplica.databaseOf(machine).tableRecords();

        machine.run(
                tx -> {
                    tx.put(PLANS, "readable", "free");
                    tx.put(PLANS, "unreadable", "gold");
                    tx.put(Table.of(PLANS.name(), Table.STRING, Table.LONG), "other encoding", 1L);
                    tx.rollback();
                });
        machine.commit(List.of());

        assertThat(ModelReplica.databaseOf(machine).tableRecords()).isNotEmpty().isEqualTo(before);
    }
}
