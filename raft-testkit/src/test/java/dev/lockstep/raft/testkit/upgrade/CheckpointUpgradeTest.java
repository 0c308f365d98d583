package dev.lockstep.raft.testkit.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointUpgradeTest {
    @TempDir private Path root;
    private int created;
    private int closed;
    private boolean hashed;

    /** A store whose checkpoints differ between instances, as a database's do. */
    private final class Sum implements CheckpointStateMachine, AutoCloseable {
        private final String id = "store" + created++;
        private final long factor;
        private long sum;

        Sum(long factor) {
            this.factor = factor;
        }

        @Override
        public Payload apply(Command command) {
            sum += factor * command.payload().asLong();
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(sum);
        }

        @Override
        public OptionalLong stateHash() {
            return hashed ? OptionalLong.of(sum) : OptionalLong.empty();
        }

        @Override
        public Path checkpointDirectory() {
            return root.resolve(id);
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.writeString(Files.createDirectory(target).resolve("sum"), Long.toString(sum));
            Files.writeString(target.resolve("id"), id);
        }

        @Override
        public void restoreCheckpoint(Path source) throws IOException {
            sum = Long.parseLong(Files.readString(source.resolve("sum")));
        }

        @Override
        public List<Note> open() {
            return List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {}

        @Override
        public void sync() {}

        @Override
        public void clear() {
            sum = 0;
        }

        @Override
        public void close() {
            closed++;
            throw new IllegalStateException("a failure to close does not change the verdict");
        }
    }

    private UpgradeCheck<Payload, Payload> check(long factor) {
        return UpgradeCheck.of(() -> new Sum(factor)).commands(Payload.of(5));
    }

    @AfterEach
    void eachStoreIsClosedOnce() {
        assertThat(closed).isEqualTo(created);
    }

    @Test
    void storeIsComparedByItsHash() {
        hashed = true;
        check(1).record(root, "1.0");
        check(1).rollFrom(() -> new Sum(1));
        assertThatThrownBy(() -> check(2).verify(root)).hasMessageContaining("hashes differ");
        assertThatThrownBy(() -> check(2).rollFrom(() -> new Sum(1)))
                .hasMessageContainingAll("upgrading n1", "hashes differ");
    }

    @Test
    void storeWithoutAHashIsComparedByItsAnswers() {
        assertThatThrownBy(() -> check(1).record(root, "1.0")).hasMessageContaining("add queries");
        check(1).queries(Payload.EMPTY).record(root, "1.0");
        check(1).queries(Payload.EMPTY).rollFrom(() -> new Sum(1));
        assertThatThrownBy(() -> check(2).verify(root)).hasMessageContaining("different result");
        assertThatThrownBy(() -> check(2).queries(Payload.EMPTY).rollFrom(() -> new Sum(1)))
                .hasMessageContainingAll("upgrading n1", "query");
    }
}
