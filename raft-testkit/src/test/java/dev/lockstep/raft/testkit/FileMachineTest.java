package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A state machine's store must survive a failed sync followed by a power loss. */
class FileMachineTest {
    private final ForgetfulFile file = new ForgetfulFile();

    private FileMachine open() throws IOException {
        FileMachine machine = new FileMachine(file);
        assertThat(machine.open()).isEmpty();
        return machine;
    }

    private static void add(FileMachine machine, long value) throws IOException {
        Payload unusedAnswer =
                machine.apply(new Command(new LogPosition(1, 1), 0, Payload.of(value)));
        machine.commit(List.of());
    }

    private static long sum(FileMachine machine) {
        return machine.query(Payload.EMPTY).asLong();
    }

    /** Log compaction relies on the last successful sync. */
    @Test
    void syncCoversRecoveredDataAfterEarlierSyncFailure() throws IOException {
        FileMachine first = open();
        add(first, 1);
        first.sync();
        add(first, 10);
        file.failNextSync();
        assertThatThrownBy(first::sync).isInstanceOf(IOException.class);

        FileMachine again = open();
        assertThat(sum(again)).as("the system still shows it").isEqualTo(11);
        add(again, 100);
        again.sync();
        file.losePower();

        assertThat(sum(open())).isEqualTo(111);
    }
}
