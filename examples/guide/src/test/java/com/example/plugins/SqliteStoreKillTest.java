package com.example.plugins;

import com.example.crash.Kills;
import com.example.crash.Writer;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class SqliteStoreKillTest {
    private static final class Sum implements StateMachine {
        private long sum;

        @Override
        public Payload apply(Command command) {
            sum += command.payload().asLong();
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(sum);
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = sum;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }

    public static final class SumWriter extends Writer {
        @Override
        protected StateMachine machine(Path directory) {
            return new Sum();
        }

        @Override
        protected Storage storage(Path directory) {
            return SqliteStore.in(directory);
        }
    }

    @Test
    void killedProcessKeepsEachAcknowledgedCommandOnce(@TempDir Path root) throws IOException {
        Kills.assertSurvived(SumWriter.class, root);
    }
}
