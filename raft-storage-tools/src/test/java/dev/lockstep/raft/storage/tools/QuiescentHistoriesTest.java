package dev.lockstep.raft.storage.tools;

import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.MemoryNetwork;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quiescent groups send nothing, so only the new connection can reveal a second history. */
class QuiescentHistoriesTest {
    @TempDir Path root;

    private final Set<String> quiescent = ConcurrentHashMap.newKeySet();

    private RaftHost start(String node, MemoryNetwork network) throws IOException {
        return RaftHost.builder()
                .cluster("c")
                .node(node)
                .peers(node + "=h:1")
                .storage(FileStorage.in(root.resolve(node)).withSegmentBytes(64 << 10))
                .transport(network.transport())
                .options(RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build())
                .listener(
                        new RaftListener() {
                            @Override
                            public void sleeps(GroupId group, boolean asleep) {
                                quiescent.add(node);
                            }
                        })
                .start();
    }

    @Test
    @Tag("slow")
    void quiescentGroupsHaltWhenTheirHostsConnect() throws Exception {
        MemoryNetwork left = new MemoryNetwork();
        MemoryNetwork right = new MemoryNetwork();
        try (RaftHost first = start("n1", left);
                RaftHost second = start("n2", right)) {
            RaftGroup one = first.open("sum", new Cluster.Sum());
            RaftGroup other = second.open("sum", new Cluster.Sum());
            await().atMost(Duration.ofSeconds(60)).until(() -> quiescent.size() == 2);
            left.connectTo(right);
            await().atMost(Duration.ofSeconds(30))
                    .until(
                            () ->
                                    one.status().role() == Role.HALTED
                                            && other.status().role() == Role.HALTED);
        }
    }
}
