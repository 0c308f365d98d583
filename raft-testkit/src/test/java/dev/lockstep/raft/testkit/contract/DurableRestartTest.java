package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The testing guide's restart recipe works with a store. */
class DurableRestartTest {
    @RaftClusterTest(simulated = true)
    void simulatedNodeReopensItsStore(RaftCluster cluster) {
        restart(cluster);
    }

    @RaftClusterTest(nodes = 1)
    void realNodeReopensItsStore(RaftCluster cluster) {
        restart(cluster);
    }

    private static void restart(RaftCluster cluster) {
        List<JournalCounter> stores = new ArrayList<>();
        List<Path> directories = new ArrayList<>();
        ReplicatedGroup<JournalCounter> group =
                cluster.openDurable(
                        "counter",
                        directory -> {
                            JournalCounter store =
                                    new JournalCounter(directory, JournalCounter.Mistake.NONE);
                            stores.add(store);
                            directories.add(directory);
                            return store;
                        });
        String node = group.leader();
        assertThat(group.on(node).propose(Payload.of(5)).join().asLong()).isEqualTo(5);
        assertThat(group.on(node).snapshot().join()).isPositive();
        cluster.kill(node);
        assertThat(stores).filteredOn(store -> store.isClosed).hasSize(1);
        cluster.start(node);
        assertThat(group.onLeader().propose(Payload.of(1)).join().asLong()).isEqualTo(6);
        group.assertSameState(store -> store.query(Payload.EMPTY));

        cluster.close();
        assertThat(stores).allMatch(store -> store.isClosed);
        assertThat(directories).noneMatch(Files::exists);
    }
}
