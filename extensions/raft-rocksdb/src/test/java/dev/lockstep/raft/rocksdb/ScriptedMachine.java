package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Runs a test's code as a command or a query. */
final class ScriptedMachine extends RocksStateMachine<Payload, Payload, Payload> {
    static final Table<String, String> TEXT = Table.of("text", Table.STRING, Table.STRING);

    /** Set before the first use. */
    List<Table<?, ?>> tables = List.of(TEXT);

    private Consumer<Transaction> script;

    ScriptedMachine(Path directory) {
        super(RAW, directory);
    }

    ScriptedMachine(Path directory, RocksSettings settings) {
        super(RAW, directory, settings);
    }

    ScriptedMachine(Path directory, RocksMemory memory) {
        super(RAW, directory, memory);
    }

    static ScriptedMachine opened(Path directory) throws IOException {
        var machine = new ScriptedMachine(directory);
        machine.open();
        return machine;
    }

    void run(Consumer<Transaction> command) {
        run(command, EventSink.DISCARD);
    }

    void run(Consumer<Transaction> command, EventSink events) {
        script = command;
        apply(new Command(new LogPosition(1, 1), 0, Payload.EMPTY), events);
    }

    void store(String value, long note) throws IOException {
        run(tx -> tx.put(TEXT, value, value));
        commit(List.of(new Note(note, Payload.of(value))));
    }

    String contents() {
        return query(Payload.EMPTY).asString();
    }

    @Override
    protected List<Table<?, ?>> declaredTables() {
        return tables;
    }

    @Override
    protected Payload apply(Payload command, Transaction transaction) {
        script.accept(transaction);
        return Payload.EMPTY;
    }

    @Override
    protected Payload read(Payload query, ReadView view) {
        return Payload.of(view.scan(TEXT).map(Row::value).collect(Collectors.joining(",")));
    }

    @Override
    protected boolean isConcurrent(Payload query) {
        return true;
    }
}
