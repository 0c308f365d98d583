package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DirectoryMachineTest {
    private static final NodeId A = NodeId.of("a");
    private static final UUID HISTORY = new UUID(0, 1);
    private static final List<Layout.Host> HOSTS = List.of(new Layout.Host(A, "", HISTORY));
    private static final Layout FIRST = Planner.first(2, 1, HOSTS, HISTORY);

    private int changes;
    private final DirectoryMachine machine = new DirectoryMachine(5, () -> changes++);

    private long apply(Payload command) {
        return machine.apply(new Command(new LogPosition(1, 1), 0, command)).asLong();
    }

    private Report report(UUID history, long term, long index) {
        Report sent = new Report(0, history, term, index, A, List.of(A), List.of(), 1, null, "");
        apply(DirectoryFormat.report(List.of(sent)));
        return sent;
    }

    @Test
    void layoutAppliesOnlyAsTheNextVersion() {
        Layout second = Planner.next(DirectoryState.created(FIRST), List.of(A), HOSTS, HISTORY);

        assertThat(List.of(second, FIRST, FIRST, second, second, FIRST))
                .map(layout -> apply(DirectoryFormat.setLayout(layout)))
                .containsExactly(0L, 1L, 0L, 1L, 0L, 0L);
        assertThat(machine.state().founding()).isEqualTo(FIRST);
        assertThat(machine.state().layout()).isEqualTo(second);
        assertThat(changes).isEqualTo(2);
    }

    @Test
    void olderReportCountsOnlyIfItIsOfAnotherHistory() {
        apply(DirectoryFormat.setLayout(FIRST));
        Report latest = report(HISTORY, 5, 5);
        report(HISTORY, 4, 5);
        report(HISTORY, 5, 4);
        assertThat(machine.state().report(0)).isEqualTo(latest);

        Report restored = report(new UUID(0, 2), 1, 1);

        assertThat(machine.state().report(0)).isEqualTo(restored);
    }

    @Test
    void snapshotCarriesTheStateAndItsCount() throws IOException {
        apply(DirectoryFormat.setLayout(FIRST));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        machine.snapshot().writeTo(new DataOutputStream(bytes));
        DirectoryMachine copy = new DirectoryMachine(5, () -> changes++);
        assertThat(copy.query(Payload.EMPTY).asLong()).isEqualTo(5);

        copy.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));

        assertThat(copy.state()).isEqualTo(machine.state());
        assertThat(copy.query(Payload.EMPTY).asLong()).isEqualTo(2);
        assertThat(changes).isEqualTo(2);
    }

    @Test
    void unknownCommandIsNotSkipped() {
        assertThatThrownBy(() -> apply(Payload.wrap(new byte[] {3})))
                .hasMessageContaining("later release");
    }
}
