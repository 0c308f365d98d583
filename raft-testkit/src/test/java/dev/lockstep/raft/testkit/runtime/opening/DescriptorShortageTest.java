package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A durable store that fails for lack of descriptors is opened again, and halts no replica. */
class DescriptorShortageTest {
    private static final String SHORTAGE = "/data/000012.sst: Too many open files";

    private final List<Fault> halts = new ArrayList<>();
    private final List<RaftGroup> groups = new ArrayList<>();
    private RaftCluster cluster;
    private Set<String> failing = Set.of();
    private String error = SHORTAGE;
    private RuntimeException thrownByApply;

    /** Loses its unsynced commits when it is opened, and stays broken until then. */
    private final class Store implements DurableStateMachine {
        private record Commit(long count, List<Note> notes) {}

        private Commit synced = new Commit(0, List.of());
        private Commit committed;
        private long count;
        private boolean isBroken;

        private void need(String call) throws IOException {
            isBroken |= failing.contains(call);
            if (isBroken) {
                throw new IOException(error);
            }
        }

        @Override
        public List<Note> open() throws IOException {
            isBroken = false;
            need("open");
            committed = synced;
            count = synced.count();
            return synced.notes();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public Payload apply(Command command) {
            if (thrownByApply != null) {
                throw thrownByApply;
            } else if (failing.contains("apply")) {
                throw new UncheckedIOException(new IOException(error));
            }
            return Payload.of(++count);
        }

        @Override
        public void commit(List<Note> notes) throws IOException {
            need("commit");
            committed = new Commit(count, List.copyOf(notes));
        }

        @Override
        public void sync() throws IOException {
            need("sync");
            synced = committed;
        }

        @Override
        public void clear() {
            count = 0;
            committed = new Commit(0, List.of());
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = count;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private void start(int nodes) {
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void halted(GroupId group, Fault fault) {
                        halts.add(fault);
                    }
                };
        cluster = RaftCluster.simulated(nodes, 1).listener(_ -> listener);
        cluster.nodes().forEach(node -> groups.add(cluster.host(node).open("g", new Store())));
        write();
        cluster.join(groups.getFirst().snapshot());
        write();
    }

    private void write() {
        cluster.join(groups.getFirst().propose(Payload.EMPTY));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"1, apply", "1, commit", "1, sync", "3, apply", "3, commit", "3, sync"})
    void replicaResumesWithEveryWrite(int nodes, String call) {
        start(nodes);
        failing = Set.of(call, "open");
        var unusedWrite = groups.getFirst().propose(Payload.EMPTY);
        cluster.pass(Duration.ofMillis(500));
        var unusedSnapshot = groups.getFirst().snapshot();
        cluster.pass(Duration.ofSeconds(4));

        assertThat(cluster.host("n1").findings().toString()).contains("file descriptor");

        failing = Set.of();
        write();

        for (RaftGroup group : groups) {
            assertThat(cluster.join(group.read(Payload.EMPTY))).isEqualTo(Payload.of(4));
        }
        assertThat(halts).isEmpty();
    }

    @Test
    void replicaResumesOnMusl() {
        error = "/data/000012.sst: No file descriptors available";
        replicaResumesWithEveryWrite(1, "commit");
    }

    @Test
    void diskErrorHaltsThoughTheFileNameQuotesTheText() {
        start(1);
        error = "/data/Too many open files/000012.sst: Input/output error";
        failing = Set.of("commit");

        var unused = groups.getFirst().propose(Payload.EMPTY);
        cluster.pass(Duration.ofSeconds(1));

        assertThat(halts).extracting(Fault::code).containsExactly(Fault.Code.STATE_MACHINE_FAILED);
    }

    @Test
    void groupClosesDuringAShortage() {
        start(1);
        failing = Set.of("sync", "open");
        var unused = groups.getFirst().snapshot();
        cluster.pass(Duration.ofMillis(500));

        groups.getFirst().close();
        cluster.join(groups.getFirst().stopped());
        failing = Set.of();
        cluster.pass(Duration.ofSeconds(3));

        RaftGroup next = cluster.host("n1").group("g");
        assertThat(next).isNull();
        assertThat(halts).isEmpty();
    }

    @Test
    void otherFailureThatQuotesTheTextHalts() {
        start(1);
        thrownByApply = new IllegalArgumentException("unknown ticket: " + SHORTAGE);

        var unused = groups.getFirst().propose(Payload.EMPTY);
        cluster.pass(Duration.ofSeconds(1));

        assertThat(halts).extracting(Fault::code).containsExactly(Fault.Code.STATE_MACHINE_FAILED);
    }
}
