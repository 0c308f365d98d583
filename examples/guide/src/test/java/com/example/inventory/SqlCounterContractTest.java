package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.testkit.contract.DurableStateMachineContract;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "SQLite's lock keeps its file from being copied")
class SqlCounterContractTest extends DurableStateMachineContract {
    @Override
    protected DurableStateMachine machine(Path directory) throws SQLException {
        String url = "jdbc:sqlite:" + directory.resolve("counter.db");
        return new SqlCounter(DriverManager.getConnection(url));
    }

    @Override
    protected Payload command(RandomGenerator random) {
        return Payload.of(random.nextLong(1, 100));
    }

    @Override
    protected List<Payload> queries() {
        return List.of(Payload.EMPTY);
    }
}
