package dev.lockstep.raft.runtime.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.strategy.Receipt;
import dev.lockstep.raft.runtime.strategy.SnapshotStrategy;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.MemorySnapshots;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointStrategyTest {
    private static final GroupId GROUP = GroupId.of("g");
    private static final int MIB = 1 << 20;
    private static final SnapshotStore.Content SESSIONS =
            out -> out.section(SnapshotSection.REPLICATED).write(1);

    @TempDir Path root;
    private final MemorySnapshots store = new MemorySnapshots();
    private final List<String> calls = new ArrayList<>();
    private int fileBytes = 10;
    private boolean failsToCheckpoint;

    private CheckpointStrategy open(String node, SnapshotStore packed) throws IOException {
        Object machine =
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {CheckpointStateMachine.class},
                        (proxy, method, arguments) -> {
                            calls.add(method.getName());
                            if (method.getName().equals("checkpoint") && !failsToCheckpoint) {
                                Path target = Files.createDirectory((Path) arguments[0]);
                                Files.write(target.resolve("file"), new byte[fileBytes]);
                            }
                            return method.getReturnType() == Path.class ? root.resolve(node) : null;
                        });
        return new CheckpointStrategy(GROUP, packed, (CheckpointStateMachine) machine);
    }

    private CheckpointStrategy open() throws IOException {
        return open("sender", store);
    }

    private List<Path> files(String node) throws IOException {
        return Directories.list(root.resolve(node));
    }

    private static SnapshotMeta at(long index) {
        ReplicaId voter = new ReplicaId(NodeId.of("n1"), new UUID(1, 1));
        return new SnapshotMeta(
                new LogPosition(1, index),
                0,
                new Membership(List.of(voter), List.of(), List.of()),
                0);
    }

    private static SnapshotId checkpoint(CheckpointStrategy strategy, long index)
            throws IOException {
        return strategy.write(
                at(index),
                strategy.capture(),
                new SnapshotStrategy.Contents() {
                    @Override
                    public SnapshotStore.Content whole() {
                        throw new AssertionError("a checkpoint is not packed");
                    }

                    @Override
                    public SnapshotStore.Content sessions(LongSupplier progress) {
                        return SESSIONS;
                    }
                });
    }

    @Test
    void checkpointIsLinkedAndAPackedSnapshotIsStreamed() throws IOException {
        CheckpointStrategy strategy = open();
        SnapshotId files = checkpoint(strategy, 1);
        SnapshotId packed = store.write(GROUP, at(2), SESSIONS);
        calls.clear();

        assertThat(strategy.restore(files, InputStream.nullInputStream())).isFalse();
        assertThat(strategy.restore(packed, InputStream.nullInputStream())).isTrue();
        assertThat(calls).containsExactly("restoreCheckpoint", "restore");
        assertThat(strategy.needsSyncToDelete(files.position())).isTrue();
        assertThat(strategy.needsSyncToDelete(packed.position())).isFalse();
        assertThat(strategy.read(packed, 0, MIB).size()).isEqualTo(packed.bytes());
    }

    @Test
    void openingKeepsCheckpointsAndPackedCopiesButNoReferences() throws IOException {
        assertThat(open().hadFiles()).isFalse();
        SnapshotId files = checkpoint(open(), 1);
        SnapshotId packed = store.write(GROUP, at(2), SESSIONS);
        SnapshotId reference = store.write(GROUP, Checkpoints.byReference(at(3)), SESSIONS);
        CheckpointStrategy reopened = open();
        List<SnapshotMeta> found = new ArrayList<>();

        assertThat(reopened.hadFiles()).isTrue();
        assertThat(List.of(files, packed, reference))
                .map(id -> reopened.keepsOlder(id, found::add))
                .containsExactly(true, true, false);
        assertThat(found).containsExactly(at(2));
        assertThat(reopened.asStored(Checkpoints.byReference(at(1))).byReference()).isFalse();
        assertThat(reopened.asStored(Checkpoints.byReference(at(3))).byReference()).isTrue();
    }

    @Test
    void deletingOrSettingAsideRemovesTheReferenceAndTheFiles() throws IOException {
        CheckpointStrategy strategy = open();
        strategy.delete(checkpoint(strategy, 1).position());
        strategy.setAside(checkpoint(strategy, 2).position());
        assertThat(strategy.list()).isEmpty();
        assertThat(files("sender")).isEmpty();
    }

    @Test
    void checkpointIsUnusedOnlyAfterAWholePeriodWithoutAReader() throws IOException {
        CheckpointStrategy strategy = open();
        SnapshotId id = checkpoint(strategy, 1);
        assertThat(strategy.unused()).isEmpty();
        strategy.open(id).close();
        assertThat(strategy.unused()).isEmpty();
        assertThat(strategy.unused()).hasSize(1);
    }

    @Test
    void failedCaptureLeavesNothing() throws IOException {
        failsToCheckpoint = true;
        assertThatThrownBy(open()::capture).hasMessageContaining("did not create");
        assertThat(files("sender")).isEmpty();
    }

    @Test
    void suspendedDownloadResumesAndAFailedOneDoesNot() throws IOException {
        fileBytes = 5 * MIB;
        CheckpointStrategy sender = open();
        SnapshotId id = checkpoint(sender, 1);
        MemorySnapshots packed = new MemorySnapshots();
        CheckpointStrategy receiver = open("receiver", packed);
        Payload chunk = sender.read(id, 0, 4 * MIB);
        Receipt first = receiver.receive(id, 0, chunk);
        assertThat(((Receipt.NeedsLocalState) first).next().run(null))
                .isEqualTo(new Receipt.Stored(chunk.size()));
        receiver.suspend();

        CheckpointStrategy resumed = open("receiver", packed);
        assertThat(resumed.interrupted()).isEqualTo(new PartialSnapshot(id, chunk.size()));
        resumed.discardFailedDownload();
        assertThat(open("receiver", packed).interrupted()).isNull();
        resumed.deleteAbandonedDownloads();
        assertThat(files("receiver")).isEmpty();
    }
}
