package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.testkit.contract.DurableStateMachineContract;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

class RocksContractTest extends DurableStateMachineContract {
    /** Deletes the key after a minus sign, and otherwise appends to the key's value. */
    private static final class Tallies extends RocksStateMachine<Payload, Payload, Payload> {
        private static final Table<String, String> TEXT = ScriptedMachine.TEXT;

        Tallies(Path directory) {
            super(RAW, directory);
        }

        @Override
        protected Payload apply(Payload command, Transaction transaction) {
            String key = command.asString().substring(1);
            if (command.asString().startsWith("-")) {
                transaction.delete(TEXT, key);
            } else {
                transaction.put(
                        TEXT,
                        key,
                        Objects.requireNonNullElse(transaction.get(TEXT, key), key) + "+");
            }
            return read(Payload.EMPTY, transaction);
        }

        @Override
        protected Payload read(Payload query, ReadView view) {
            return Payload.of(view.scan(TEXT).map(Row::value).collect(Collectors.joining(",")));
        }
    }

    @Override
    protected DurableStateMachine machine(Path directory) {
        return new Tallies(directory);
    }

    @Override
    protected Payload command(RandomGenerator random) {
        return Payload.of((random.nextInt(3) == 0 ? "-" : "+") + random.nextInt(8));
    }

    @Override
    protected List<Payload> queries() {
        return List.of(Payload.EMPTY);
    }
}
