package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupManager;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the samples of {@link Migration}, and the statements of its page that have no sample. */
class MigrationTest {
    private static final Payload APPLE = Payload.of("apple");

    @Test
    void readIndexSeesAcknowledgedWriteOnLaggingFollower() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            TextInventory state = new TextInventory();
            List<NodeId> voters = cluster.nodes().stream().map(NodeId::of).toList();
            RaftGroup writer = cluster.host("n1").open("stock", voters, new TextInventory());
            cluster.host("n2").open("stock", voters, new TextInventory());
            RaftGroup reader = cluster.host("n3").open("stock", voters, state);
            reader.awaitReady().join();
            if (reader.awaitLeader().join().equals(NodeId.of("n3"))) {
                reader.transferLeadership(NodeId.of("n1")).join();
            }
            Supplier<String> apples = () -> state.query(APPLE).asString();

            cluster.isolate("n3");
            writer.propose(Payload.of("apple 5")).join();
            assertThat(apples.get()).isEqualTo("0");
            CompletableFuture<String> read = Migration.readIndex(reader, apples, Runnable::run);
            cluster.heal();

            assertThat(cluster.join(read)).isEqualTo("5");
        }
    }

    @Test
    void snapshotWaitsForItsFilesAndDeletesThem(@TempDir Path temp) throws Exception {
        CompletableFuture<Path> directory = new CompletableFuture<>();
        SnapshotSource source = Migration.whenWritten(directory);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        FutureTask<Void> write =
                new FutureTask<>(
                        () -> {
                            source.writeTo(new DataOutputStream(bytes));
                            return null;
                        });
        Thread writer = new Thread(write);
        writer.start();
        while (writer.getState() != Thread.State.WAITING && !write.isDone()) {
            Thread.onSpinWait();
        }
        assertThat(write).isNotDone();

        Path files = Files.createDirectory(temp.resolve("files"));
        Files.writeString(files.resolve("stock"), "apple 5");
        directory.complete(files);
        write.get();
        source.close();

        Path restored = temp.resolve("restored");
        FileSnapshot.restore(
                new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())), restored);
        assertThat(restored.resolve("stock")).hasContent("apple 5");
        assertThat(files).doesNotExist();
    }

    @Test
    void snapshotFailsIfItsFilesDo() {
        IOException failure = new IOException("no space");
        SnapshotSource source = Migration.whenWritten(CompletableFuture.failedFuture(failure));
        DataOutputStream out = new DataOutputStream(OutputStream.nullOutputStream());

        assertThatThrownBy(() -> source.writeTo(out)).hasCause(failure);
        source.close();
    }

    @Test
    void abandonedSnapshotDeletesFilesThatArriveLater(@TempDir Path temp) throws IOException {
        CompletableFuture<Path> directory = new CompletableFuture<>();
        Migration.whenWritten(directory).close();
        Path files = Files.createDirectory(temp.resolve("files"));
        directory.complete(files);

        assertThat(files).doesNotExist();
    }

    @Test
    void onlyLeaderTransfersLeadershipAndReportsPeers() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            ReplicatedGroup<TextInventory> stock = cluster.open("stock", TextInventory::new);
            NodeId leader = NodeId.of(stock.leader());
            NodeId other = NodeId.of(leader.value().equals("n1") ? "n2" : "n1");
            RaftGroup follower = stock.on(other.value());

            assertThatThrownBy(() -> follower.transferLeadership(other).join())
                    .hasCauseInstanceOf(NotDone.class);
            assertThatThrownBy(() -> stock.onLeader().transferLeadership(leader).join())
                    .hasCauseInstanceOf(NotDone.class);
            assertThat(follower.report().join().peers()).isEmpty();
            assertThat(stock.onLeader().report().join().peers()).hasSize(2);
        }
    }

    @Test
    void managedReplicaWaitsToBeAddedWithoutKnowingTheVoters() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            List<NodeId> voters = List.of(NodeId.of("n1"), NodeId.of("n2"));
            RaftGroup first = cluster.host("n1").open("stock", voters, new TextInventory());
            cluster.host("n2").open("stock", voters, new TextInventory());
            first.awaitReady().join();
            first.propose(Payload.of("apple 5")).join();
            RaftHost host = cluster.host("n3");
            List<NodeId> unknown = List.of(NodeId.of("unknown"));

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> host.open("stock", List.of(), new TextInventory()));
            RaftGroup added =
                    host.manage("regions", new GroupManager() {})
                            .open("stock", unknown, new TextInventory());
            first.changeMembers(MembershipChange.builder().addVoter("n3").build()).join();
            first.awaitVoter(NodeId.of("n3")).join();

            assertThat(added.read(APPLE).join().asString()).isEqualTo("5");
        }
    }
}
