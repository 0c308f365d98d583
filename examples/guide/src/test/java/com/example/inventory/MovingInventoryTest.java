package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.inventory.MovingInventory.Add;
import com.example.inventory.MovingInventory.Move;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class MovingInventoryTest {
    @Test
    void moveIsRefusedDuringTheDeployAndThenSurvivesAnOutage() {
        AtomicBoolean released = new AtomicBoolean();
        Supplier<StateMachine> code =
                () -> released.get() ? new MovingInventory() : new Inventory();
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var inventory = cluster.open("inventory", code);
            List<String> nodes = cluster.nodes();
            released.set(true);
            for (String node : nodes) {
                cluster.stop(node);
                cluster.start(node);
                RaftGroup group = inventory.on(node);
                group.typed(MovingInventory.CODECS).propose(new Add("a", 1)).join();
                assertThatThrownBy(() -> MovingInventory.move(group, new Move("a", "b")))
                        .isInstanceOf(NotDone.class)
                        .hasMessageContaining("version 2");
            }
            RaftGroup upgraded = withAllMembersOnVersion2(inventory.onLeader());
            assertThat(MovingInventory.move(upgraded, new Move("a", "b"))).isEqualTo(3);

            cluster.kill(inventory.leader());
            assertThat(inventory.onLeader().lowestApplicationVersion()).isZero();
            assertThat(MovingInventory.move(inventory.onLeader(), new Move("b", "c"))).isEqualTo(3);
        }
    }

    @Test
    void dataOfTheFirstReleaseStillLoads() {
        UpgradeCheck.of(MovingInventory::new, MovingInventory.CODECS)
                .verify(Path.of("src/test/releases"));
    }

    /** The hosts of a test cluster advertise no application version. */
    private static RaftGroup withAllMembersOnVersion2(RaftGroup group) {
        return (RaftGroup)
                Proxy.newProxyInstance(
                        RaftGroup.class.getClassLoader(),
                        new Class<?>[] {RaftGroup.class},
                        (proxy, method, arguments) ->
                                method.getName().equals("lowestApplicationVersion")
                                        ? 2
                                        : method.invoke(group, arguments));
    }
}
