package dev.lockstep.raft.testkit.runtime.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupTest {
    private static final Payload ONE = Payload.of(1);

    private static class Counter implements StateMachine {
        long count;
        boolean broken;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            if (broken) {
                throw new IllegalStateException("no snapshot today");
            }
            long saved = count;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private static final class DurableCounter extends Counter implements DurableStateMachine {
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
            count = 0;
        }
    }

    private static long countIn(CompletableFuture<Backup> future) throws IOException {
        try (Backup backup = future.join()) {
            byte[] bytes = backup.stream().readAllBytes();
            assertThat(backup.info().bytes()).isEqualTo(bytes.length);
            // The state precedes its frame's checksum and the snapshot's and the backup's trailers.
            return ByteBuffer.wrap(bytes).getLong(bytes.length - 12 - 13 - 4 - Long.BYTES);
        }
    }

    private static void assertFails(CompletableFuture<?> future, NotDone.Reason reason) {
        assertThatThrownBy(future::join)
                .cause()
                .isInstanceOfSatisfying(
                        NotDone.class, e -> assertThat(e.reason()).isEqualTo(reason));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void laggingReplicaIncludesEveryAcknowledgedWrite(boolean durable) throws IOException {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            cluster.options(RaftOptions.defaults().with().keptLogBytes(0).build());
            var group = cluster.open("g", () -> durable ? new DurableCounter() : new Counter());
            group.onLeader().propose(ONE).join();
            for (int round = 0; round < 6; round++) {
                String lagging = cluster.nodes().get(round % 3);
                RaftGroup other = group.on(cluster.nodes().get((round + 1) % 3));
                cluster.isolate(lagging);
                other.awaitReady().join();
                long acknowledged = other.propose(ONE).join().asLong();
                CompletableFuture<Long> routine = other.snapshot();
                assertThat(countIn(other.backup())).isEqualTo(acknowledged);
                routine.join();
                CompletableFuture<Backup> first = group.on(lagging).backup();
                CompletableFuture<Backup> second = group.on(lagging).backup();
                cluster.pass(Duration.ofMillis(100));
                cluster.heal();
                assertThat(countIn(first)).isEqualTo(acknowledged);
                assertThat(countIn(second)).isEqualTo(acknowledged);
            }
        }
    }

    @Test
    void learnerOfAnIdleGroupTakesBackups() throws IOException {
        try (RaftCluster cluster = RaftCluster.simulated(3, 2)) {
            var group = cluster.open("g", Counter::new);
            String learner = cluster.nodes().get(2);
            group.onLeader().propose(ONE).join();
            group.onLeader()
                    .changeMembers(MembershipChange.builder().demote(learner).build())
                    .join();
            cluster.pass(Duration.ofMinutes(1));
            assertThat(countIn(group.on(learner).backup())).isEqualTo(1);
        }
    }

    @Test
    void isolatedLeaderFailsAlthoughItHasASnapshot() throws IOException {
        try (RaftCluster cluster = RaftCluster.simulated(3, 3)) {
            RaftGroup leader = cluster.open("g", Counter::new).onLeader();
            assertThat(countIn(leader.backup())).isZero();
            cluster.isolate(leader.status().node().value());
            CompletableFuture<Backup> backup = leader.backup();
            cluster.pass(RaftOptions.defaults().proposalTimeout().plusMillis(100));
            assertThat(backup).isCompletedExceptionally();
            assertThatThrownBy(backup::join).hasCauseInstanceOf(NotDone.class);
            assertThat(leader.status().backlog()).isEqualTo(new GroupStatus.Backlog(0, 0, 0, 0));
        }
    }

    @Test
    void witnessRefusesABackup() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 4)) {
            List<NodeId> voters = cluster.nodes().stream().map(NodeId::of).toList();
            assertFails(
                    cluster.host(cluster.nodes().get(0)).openWitness("w", voters).backup(),
                    NotDone.Reason.WITNESS);
        }
    }

    @Test
    void failedSnapshotFailsOnlyThatBackup() throws IOException {
        try (RaftCluster cluster = RaftCluster.simulated(1, 5)) {
            Counter counter = new Counter();
            RaftGroup group = cluster.open("g", () -> counter).onLeader();
            group.propose(ONE).join();
            counter.broken = true;
            assertFails(group.backup(), NotDone.Reason.SNAPSHOT_FAILED);
            counter.broken = false;
            assertThat(countIn(group.backup())).isEqualTo(1);
        }
    }
}
