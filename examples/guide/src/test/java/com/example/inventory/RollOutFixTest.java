package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The replay guide's order of restarts after a command has made {@code apply} throw. */
class RollOutFixTest {
    private static final Payload PEARS = Payload.of("pear 2");

    private static void bug(Command command) {
        if (command.payload().equals(PEARS)) {
            throw new IllegalStateException("a bug");
        }
    }

    @Test
    void fixedMajorityKeepsEveryWriteAndAppliesTheFailedCommand() {
        var fixed = new AtomicBoolean();
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var stock =
                    cluster.open(
                            "stock",
                            () ->
                                    new HookedInventory(
                                            fixed.get() ? command -> {} : RollOutFixTest::bug));
            stock.onLeader().propose(Payload.of("apple 5")).join();
            var failed = stock.onLeader().propose(PEARS);
            cluster.pass(Duration.ofSeconds(5));
            assertThat(failed).isCompletedExceptionally();
            var halted =
                    cluster.nodes().stream()
                            .filter(node -> stock.on(node).status().fault() != null)
                            .toList();
            assertThat(halted).hasSizeGreaterThanOrEqualTo(2);
            assertThat(stock.on(halted.get(0)).status().fault())
                    .extracting(Fault::code)
                    .isEqualTo(Fault.Code.STATE_MACHINE_FAILED);

            fixed.set(true);
            for (String node : halted.subList(0, 2)) {
                cluster.stop(node);
                cluster.start(node);
            }
            var restarted = stock.on(halted.get(1));
            assertThat(restarted.read(Payload.of("apple")).join().asString()).isEqualTo("5");
            assertThat(restarted.read(Payload.of("pear")).join().asString()).isEqualTo("2");
        }
    }
}
