package dev.lockstep.raft.coordination.simulation;

import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.LEASE_TTL;
import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.MAX_DRIFT_PPM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.client.member.ExpiryLog;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.runtime.LoggedLines;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that a lease exists while its holder believes so, and ends after the holder is gone.
 *
 * <p>A lease must also survive short faults and clock jumps, and get a full TTL after a restart.
 */
class LeaseSimulationTest {
    private static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    @ParameterizedTest
    @Tag("slow")
    @MethodSource("seeds")
    void keyIsDeletedOnlyAfterItsHolderKnowsThatTheLeaseEnded(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            Map<String, Lease> bound = new TreeMap<>();
            AtomicInteger listings = new AtomicInteger();
            for (int i = 0; i < 3; i++) {
                SimulatedClient holder = simulation.client();
                repeat(
                        simulation,
                        holder,
                        () -> {
                            try (Lease lease = holder.coordination().lease(LEASE_TTL)) {
                                String key = "lease-" + lease.id();
                                holder.coordination().map("members").put(key, "up", lease);
                                assertThat(bound.put(key, lease))
                                        .as("an earlier lease with this ID")
                                        .isNull();
                                holder.sleep(
                                        LEASE_TTL.multipliedBy(simulation.random().nextInt(5)));
                                if (!lease.isValid()) {
                                    holder.join(lease.lost());
                                }
                            }
                        });
            }
            SimulatedClient observer = simulation.client();
            repeat(
                    simulation,
                    observer,
                    () -> {
                        Map<String, Lease> deleted = new TreeMap<>(bound);
                        deleted.keySet()
                                .removeAll(
                                        observer.coordination()
                                                .map("members")
                                                .list("")
                                                .texts()
                                                .keySet());
                        assertThat(deleted.values()).noneMatch(Lease::isValid);
                        listings.incrementAndGet();
                    });
            simulation.run(Duration.ofSeconds(60));
            assertThat(bound).isNotEmpty();
            assertThat(listings).hasPositiveValue();
            simulation.assertStateBecomesEmpty();
        }
    }

    private static void repeat(
            CoordinationSimulation simulation, SimulatedClient client, Runnable step) {
        client.spawn(
                () -> {
                    while (simulation.running()) {
                        try {
                            step.run();
                            client.sleep(Duration.ofMillis(100));
                        } catch (NotDone | OutcomeUnknown outage) {
                            client.sleep(Duration.ofMillis(500));
                        }
                    }
                });
    }

    @ParameterizedTest
    @Tag("slow")
    @EnumSource(
            names = {
                "KILL_LEADER",
                "KILL_ALL",
                "ISOLATE_LEADER",
                "PAUSE_LEADER",
                "JUMP_WALL_CLOCKS"
            })
    void liveHolderKeepsItsLockThroughAShortFault(SimulatedFault fault) {
        seeds().forEach(
                        seed -> {
                            try (var simulation = new CoordinationSimulation(seed)) {
                                Permit permit = acquire(simulation.client(DEFAULT_TTL));
                                var waiter =
                                        Primitive.LOCK.acquire(simulation.client(DEFAULT_TTL), 1);
                                simulation.pass(
                                        Duration.ofMillis(simulation.random().nextInt(5_000)));
                                fault.inject(simulation);
                                simulation.pass(Duration.ofSeconds(2));
                                simulation.heal();
                                simulation.pass(DEFAULT_TTL.multipliedBy(2));
                                assertThat(permit.isHeld()).as("held with seed %d", seed).isTrue();
                                assertThat(waiter).isNotDone();
                            }
                        });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void partitionedHolderIsNotifiedBeforeItsSuccessorAcquires(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            SimulatedClient holder = simulation.client(DEFAULT_TTL);
            Permit permit = acquire(holder);
            CompletableFuture<Void> lost = permit.lost();
            var successor = Primitive.LOCK.acquire(simulation.client(), 1);
            simulation.pass(simulation.upTo(DEFAULT_TTL));
            holder.link.cut();
            simulation.await("the successor acquires", successor::isDone);
            assertThat(lost).isCompleted();
            assertThat(successor.join().token()).isGreaterThan(permit.token());
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void lockPassesOnWithinTwoTtlsWhileTheLeaderKeepsChanging(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            SimulatedClient holder = simulation.client();
            SimulatedClient other = simulation.client();
            Permit live =
                    other.call(() -> other.join(other.coordination().lock("b").acquireAsync()));
            CompletableFuture<Void> lost = acquire(holder).lost();
            var successor = Primitive.LOCK.acquire(simulation.client(), 1);
            var toldFirst = successor.thenApply(permit -> lost.isDone());
            simulation.pass(simulation.upTo(LEASE_TTL));
            holder.link.cut();
            long deadline = simulation.now() + LEASE_TTL.toNanos() * 5 / 2;
            while (!successor.isDone() && simulation.now() < deadline) {
                for (SimulatedNode node : simulation.nodes) {
                    if (node.isLeader()) {
                        var unused = node.group.transferLeadership(null);
                    }
                }
                simulation.pass(LEASE_TTL.dividedBy(4));
            }
            assertThat(toldFirst).isCompletedWithValue(true);
            assertThat(live.isHeld()).isTrue();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void leaderThatResumesFromALongPauseExpiresNoLiveLease(long seed) {
        try (var simulation = new CoordinationSimulation(seed)) {
            Permit permit = acquire(simulation.client(DEFAULT_TTL));
            var waiter = Primitive.LOCK.acquire(simulation.client(DEFAULT_TTL), 1);
            simulation.pass(simulation.upTo(DEFAULT_TTL));
            SimulatedFault.PAUSE_LEADER.inject(simulation);
            simulation.pass(DEFAULT_TTL.multipliedBy(3));
            simulation.heal();
            simulation.pass(DEFAULT_TTL);
            assertThat(permit.isHeld()).isTrue();
            assertThat(waiter).isNotDone();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void everyMemberLogsAnExpiryThatFreesALockOnce(long seed) {
        try (var simulation = new CoordinationSimulation(seed, 0);
                var log = new LoggedLines(ExpiryLog.class)) {
            SimulatedClient holder = simulation.client(DEFAULT_TTL);
            Permit unused = acquire(holder);
            simulation.pass(DEFAULT_TTL.multipliedBy(3));
            assertThat(log.messages()).isEmpty();

            holder.process.kill();
            simulation.pass(DEFAULT_TTL.multipliedBy(3));
            SimulatedFault.KILL_ALL.inject(simulation);
            simulation.heal();
            simulation.pass(DEFAULT_TTL.multipliedBy(3));

            assertThat(log.messages())
                    .hasSize(3)
                    .allMatch(
                            line ->
                                    line.matches(
                                            ".* lease \\d+ .*expired, .* That freed lock '.+'"));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void fullRestartRenewsALeaseOnceBeforeItExpires(long seed) {
        try (var simulation = new CoordinationSimulation(seed, 0)) {
            SimulatedClient holder = simulation.client(DEFAULT_TTL);
            Permit permit = acquire(holder);
            simulation.snapshot();
            holder.process.kill();
            SimulatedFault.KILL_ALL.inject(simulation);
            simulation.pass(Duration.ofHours(1));
            simulation.heal();
            simulation.awaitLeader();
            long restart = simulation.now();
            assertThat(acquire(simulation.client()).token()).isGreaterThan(permit.token());
            assertThat(Duration.ofNanos(simulation.now() - restart))
                    .isBetween(DEFAULT_TTL, DEFAULT_TTL.multipliedBy(2));
        }
    }

    @Test
    void holderRebindsItsKeyWithoutAGapAfterALongOutage() {
        try (var simulation = new CoordinationSimulation(1)) {
            SimulatedClient holder = simulation.client();
            var map = holder.coordination().map("members");
            Lease first = holder.call(() -> holder.coordination().lease(DEFAULT_TTL));
            long created = holder.call(() -> map.put("a", "up", first));
            SimulatedFault.KILL_ALL.inject(simulation);
            simulation.pass(DEFAULT_TTL.multipliedBy(3));
            assertThat(first.lost()).isCompleted();
            simulation.heal();
            simulation.awaitLeader();
            simulation.pass(DEFAULT_TTL.dividedBy(2));
            holder.call(() -> map.put("a", "up", holder.coordination().lease(DEFAULT_TTL)));
            simulation.pass(DEFAULT_TTL.multipliedBy(2));
            assertThat(holder.call(() -> map.get("a")).orElseThrow().createRevision())
                    .isEqualTo(created);
        }
    }

    @Test
    void threadThatNeverUnlocksALostLockCanAcquireItAgain() {
        try (var simulation = new CoordinationSimulation(1)) {
            SimulatedClient holder = simulation.client();
            FencedLock lock = holder.coordination().lock("a");
            boolean lockedAtEnd =
                    holder.call(
                            () -> {
                                assertThat(lock.tryLock()).isTrue();
                                long token = lock.token();
                                holder.link.cut();
                                holder.join(lock.lost());
                                holder.link.heal();
                                holder.sleep(LEASE_TTL.multipliedBy(2));
                                assertThatThrownBy(lock::tryLock)
                                        .isInstanceOf(LockLostException.class);
                                assertThat(lock.tryLock()).isTrue();
                                assertThat(lock.token()).isGreaterThan(token);
                                lock.unlock();
                                return lock.isLocked();
                            });
            assertThat(lockedAtEnd).isFalse();
        }
    }

    private static Permit acquire(SimulatedClient client) {
        return client.call(() -> client.join(Primitive.LOCK.acquire(client, 1)));
    }
}
