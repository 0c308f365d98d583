package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.ConnectionState;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.inspect.LockKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OutageRecoverySimulationTest {
    private static final Duration TTL = Duration.ofSeconds(30);

    @AutoClose private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedClient holder = simulation.client(TTL);
    private final SimulatedClient waiter = simulation.client(TTL);

    private Permit acquire() {
        CompletableFuture<Permit> permit = holder.coordination().lock("a").acquireAsync();
        simulation.await("the holder has the lock", permit::isDone);
        return permit.join();
    }

    private Duration timeUntil(CompletableFuture<?> future) {
        long startNanos = simulation.now();
        simulation.await("the future completes", future::isDone);
        return Duration.ofNanos(simulation.now() - startNanos);
    }

    @Test
    void lockThatItsHolderGaveUpPassesOnSoonAfterTheOutage() {
        Permit held = acquire();
        CompletableFuture<Permit> next = waiter.coordination().lock("a").acquireAsync();
        simulation.pass(Duration.ofSeconds(1));
        SimulatedFault.KILL_ALL.inject(simulation);
        simulation.pass(TTL.multipliedBy(2));
        assertThat(held.lost()).isCompleted();
        simulation.heal();
        simulation.awaitLeader();
        assertThat(timeUntil(next)).isLessThan(TTL.dividedBy(3));
    }

    @Test
    void holderKeepsItsMarginIfTheGroupAnswersJustAfterTheLoss() {
        Permit held = acquire();
        holder.link.cut();
        simulation.pass(TTL.dividedBy(2));
        SimulatedFault.KILL_ALL.inject(simulation); // the next leader counts the TTL again
        simulation.nodes.forEach(SimulatedNode::startIfDown);
        simulation.awaitLeader();
        CompletableFuture<Permit> next = waiter.coordination().lock("a").acquireAsync();
        timeUntil(held.lost());
        holder.link.heal();
        assertThat(timeUntil(next)).isBetween(TTL.dividedBy(11), TTL.dividedBy(4));
    }

    @Test
    void revokedLeaseStillRunsOutItsTtl() {
        acquire();
        CompletableFuture<Permit> next = waiter.coordination().lock("a").acquireAsync();
        var inspector = waiter.coordination().inspector();
        long lease =
                waiter.call(() -> waiter.join(inspector.lock(LockKind.LOCK, "a")))
                        .orElseThrow()
                        .holders()
                        .get(0)
                        .leaseId();
        assertThat(waiter.call(() -> waiter.join(inspector.revokeLease(lease)))).isTrue();
        assertThat(timeUntil(next)).isGreaterThan(TTL.multipliedBy(9).dividedBy(10));
    }

    @Test
    @Tag("slow")
    void outageJustLongerThanTheLimitIsReportedOnce() {
        // The link delivers the probes of the outage late, all at once.
        SimulatedClient client =
                simulation.client(Coordination.builder().staleAfter(Duration.ofSeconds(2)));
        List<ConnectionState> heard = new ArrayList<>();
        client.coordination().addConnectionListener(heard::add);
        simulation.pass(Duration.ofSeconds(3));
        for (int extraMillis = 0; extraMillis < 1000; extraMillis += 10) {
            heard.clear();
            client.link.cut();
            simulation.await("the suspension", () -> !heard.isEmpty());
            simulation.pass(Duration.ofMillis(extraMillis));
            client.link.heal();
            simulation.pass(Duration.ofSeconds(4));
            assertThat(heard).containsExactly(ConnectionState.SUSPENDED, ConnectionState.CONNECTED);
        }
    }
}
