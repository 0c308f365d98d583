package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedMachineTest {
    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private final SumMachine machine = new SumMachine();

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void objectOfAnotherGroupIsRefusedAndLeavesNothingOpen() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        get(host.open("tenant-a", machine).awaitReady());

        assertThatThrownBy(() -> host.open("tenant-b", machine))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("tenant-a", "SumMachine", "for each group");

        get(host.open("tenant-b", new SumMachine()).awaitReady());
    }

    @Test
    void wrappersDoNotHideASharedObject() throws IOException {
        RaftHost host = cluster.startAlone("n1");
        host.open("tenant-a", new ForwardingStateMachine(machine) {});
        assertThatThrownBy(() -> host.open("tenant-b", new ForwardingStateMachine(machine) {}))
                .hasMessageContaining("already uses");
    }

    @Test
    void objectOfAClosedGroupIsNotShared() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        for (String name : List.of("tenant-a", "tenant-a", "tenant-b")) {
            RaftGroup group = host.open(name, machine);
            group.close();
            get(group.stopped());
        }
        assertThat(host.open("tenant-c", machine).id().name()).isEqualTo("tenant-c");
    }

    @Test
    void equalObjectsAndWitnessesAreNotShared() throws IOException {
        class Equal extends SumMachine {
            @Override
            public boolean equals(Object other) {
                return other instanceof Equal;
            }

            @Override
            public int hashCode() {
                return 0;
            }
        }
        RaftHost host = cluster.startHost("n1");
        host.open("tenant-a", new Equal());
        host.open("tenant-b", new Equal());
        host.openWitness("tenant-c");
        host.openWitness("tenant-d");
        assertThat(host.groups()).hasSize(4);
    }
}
