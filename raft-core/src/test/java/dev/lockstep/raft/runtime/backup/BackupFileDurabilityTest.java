package dev.lockstep.raft.runtime.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.Fsyncs;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "directories cannot be synced")
@Isolated
class BackupFileDurabilityTest {
    private static final NodeId NODE = NodeId.of("n1");
    private static final BackupHeader HEADER =
            new BackupHeader(
                    0,
                    new ClusterId("c"),
                    NODE,
                    GroupId.of("g"),
                    new UUID(1, 2),
                    1,
                    new LogPosition(1, 1),
                    Membership.ofVoters(List.of(new ReplicaId(NODE, new UUID(3, 4)))),
                    0,
                    1);

    private static final class OneEntry implements ReplicaData {
        @Override
        public SnapshotMeta snapshot() {
            return null;
        }

        @Override
        public InputStream openSnapshot() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void entries(EntryConsumer consumer) throws IOException {
            consumer.accept(List.of(new Entry(1, 1, EntryKind.NO_OP, 0, Payload.EMPTY)));
        }
    }

    @Test
    void contentIsSyncedAndThenItsName(@TempDir Path directory) throws Throwable {
        List<String> steps =
                Fsyncs.during(
                        directory,
                        () -> BackupWriter.write(directory.resolve("g"), HEADER, new OneEntry()));

        assertThat(steps)
                .map(step -> step.replaceFirst("\\.\\w+\\.unfinished", ".unfinished"))
                .containsExactly("write g.unfinished", "sync g.unfinished", "sync .");
    }
}
