package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedMachineTest {
    private final LoggedLines log =
            new LoggedLines("dev.lockstep.raft.runtime.opening.SharedMachines");
    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private final SumMachine machine = new SumMachine();

    @AfterEach
    void stop() throws IOException {
        cluster.close();
        log.close();
    }

    /** Other tests log concurrently, so this one's groups have names of their own. */
    private List<String> warnings() {
        return log.warnings().stream().filter(line -> line.contains("tenant-")).toList();
    }

    @Test
    void objectInSeveralGroupsIsWarnedOfOnceAndStillServes() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        for (String name : List.of("tenant-a", "tenant-b", "tenant-c")) {
            get(host.open(name, machine).awaitReady());
        }
        assertThat(warnings())
                .singleElement()
                .asString()
                .contains("tenant-a", "tenant-b", "SumMachine");
    }

    @Test
    void wrappersDoNotHideASharedObject() throws IOException {
        RaftHost host = cluster.startAlone("n1");
        host.open("tenant-a", new ForwardingStateMachine(machine) {});
        host.open("tenant-b", new ForwardingStateMachine(machine) {});
        assertThat(warnings()).hasSize(1);
    }

    @Test
    void objectOfAClosedGroupIsNotShared() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        for (String name : List.of("tenant-a", "tenant-a", "tenant-b")) {
            RaftGroup group = host.open(name, machine);
            group.close();
            get(group.stopped());
        }
        assertThat(warnings()).isEmpty();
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
        assertThat(warnings()).isEmpty();
    }
}
