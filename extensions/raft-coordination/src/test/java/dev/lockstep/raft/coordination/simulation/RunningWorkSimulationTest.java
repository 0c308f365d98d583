package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A lock passes on only when its work has ended or its lease has expired. */
class RunningWorkSimulationTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration SOON = Duration.ofSeconds(1);

    @AutoClose private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedClient holder = simulation.client(TTL);
    private final SimulatedClient waiter = simulation.client(TTL);
    private final CompletableFuture<Void> workEnds = new CompletableFuture<>();

    enum Work {
        THREAD,
        STAGE
    }

    /** Starts the work, and returns the next holder's request. */
    private CompletableFuture<Permit> start(Work work, FencedLock lock) {
        if (work == Work.STAGE) {
            var unused = lock.withLockAsync(permit -> workEnds);
        } else {
            holder.spawn(() -> workOnThisThread(lock));
        }
        simulation.pass(SOON);
        CompletableFuture<Permit> next = waiter.coordination().lock("a").acquireAsync();
        simulation.pass(SOON);
        return next;
    }

    private CompletableFuture<Permit> start(Work work) {
        return start(work, holder.coordination().lock("a"));
    }

    private void workOnThisThread(FencedLock lock) {
        lock.lock();
        holder.join(workEnds);
        try {
            lock.unlock();
        } catch (LockLostException expected) {
            // Every test takes the lock from its holder.
        }
    }

    private Duration timeUntil(CompletableFuture<?> future) {
        long startNanos = simulation.now();
        simulation.await("the future completes", future::isDone);
        return Duration.ofNanos(simulation.now() - startNanos);
    }

    private void outage() {
        SimulatedFault.KILL_ALL.inject(simulation);
        simulation.pass(TTL.multipliedBy(2));
        simulation.heal();
        simulation.awaitLeader();
    }

    @ParameterizedTest
    @EnumSource
    void closingHandsOverWhenTheWorkEnds(Work work) {
        CompletableFuture<Permit> next = start(work);
        CompletableFuture<Void> closed = holder.coordination().closeAsync();
        simulation.pass(Duration.ofSeconds(4));
        assertThat(next).isNotDone();

        workEnds.complete(null);
        assertThat(timeUntil(CompletableFuture.allOf(next, closed))).isLessThan(SOON);
    }

    @ParameterizedTest
    @EnumSource
    void closingIsBoundedAndLeavesOnlyTheLeaseOfTheLocksToExpire(Work work) {
        CompletableFuture<Permit> next = start(work);
        var keys = holder.coordination().map("m");
        holder.call(() -> keys.put("k", "v", holder.coordination().lease(TTL)));

        assertThat(timeUntil(holder.coordination().closeAsync())).isLessThan(Duration.ofSeconds(6));

        assertThat(waiter.call(() -> waiter.coordination().map("m").get("k"))).isEmpty();
        assertThat(timeUntil(next)).isBetween(TTL.multipliedBy(7).dividedBy(10), TTL.plus(SOON));
    }

    @Test
    void closingDoesNotWaitForALockThatHasExceededItsHoldTime() {
        CompletableFuture<Permit> next = start(Work.THREAD, holder.coordination().lock("a", SOON));
        timeUntil(next);

        assertThat(timeUntil(holder.coordination().closeAsync())).isLessThan(SOON);
    }

    @ParameterizedTest
    @EnumSource
    void lockPassesOnAfterAnOutageWhenTheWorkEnds(Work work) {
        CompletableFuture<Permit> next = start(work);
        outage();
        simulation.pass(TTL.dividedBy(2));
        assertThat(next).isNotDone();

        workEnds.complete(null);
        assertThat(timeUntil(next)).isLessThan(SOON);
    }

    @ParameterizedTest
    @EnumSource
    void lockOfEndlessWorkPassesOnATtlAfterAnOutage(Work work) {
        CompletableFuture<Permit> next = start(work);
        outage();

        assertThat(timeUntil(next))
                .isBetween(TTL.multipliedBy(9).dividedBy(10), TTL.multipliedBy(2));
    }
}
