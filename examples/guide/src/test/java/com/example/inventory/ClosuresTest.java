package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClosuresTest {
    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final Map<String, Closures<Runnable>> closures = new HashMap<>();
    private final List<UUID> ids = new ArrayList<>();
    private final List<String> ran = new ArrayList<>();
    private ReplicatedGroup<Runner> group;

    @BeforeEach
    void open() {
        cluster.nodes().forEach(node -> closures.put(node, new Closures<>()));
        var inNodeOrder = cluster.nodes().iterator();
        group = cluster.open("closures", () -> new Runner(closures.get(inNodeOrder.next())));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void closureRunsOnceBeforeItsCallEndsOnLeaderAndFollowers() {
        for (String node : cluster.nodes()) {
            assertThat(cluster.join(propose(node)).asString()).isEqualTo("applied");
            assertThat(ran).endsWith(node);
            assertThat(closures.get(node).find(ids.get(ids.size() - 1))).isNull();
        }
        assertThat(ran).isEqualTo(cluster.nodes());
    }

    @Test
    void failedCallReleasesItsClosure() {
        cluster.isolate("n1");
        CompletableFuture<Payload> call = propose("n1");
        cluster.waitUntil("the call ends", call::isDone);

        assertThat(call).isCompletedExceptionally();
        assertThat(closures.get("n1").find(ids.get(0))).isNull();
        assertThat(ran).isEmpty();
    }

    private CompletableFuture<Payload> propose(String node) {
        return closures.get(node).propose(group.on(node), () -> ran.add(node), this::encode);
    }

    private Payload encode(UUID id) {
        ids.add(id);
        return Payload.of(id.toString());
    }

    private record Runner(Closures<Runnable> closures) implements StateMachine {
        @Override
        public Payload apply(Command command) {
            Runnable closure = closures.find(UUID.fromString(command.payload().asString()));
            if (closure != null) {
                closure.run();
            }
            return Payload.of("applied");
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
