package dev.lockstep.raft.coordination.simulation;

import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.LEASE_TTL;
import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.MAX_DRIFT_PPM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.FencedReadWriteLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that a writer overlaps no other holder, also across a downgrade. */
@SuppressWarnings("LockNotBeforeTry") // the order of locking and unlocking is under test
class ReadWriteLockSimulationTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration LONGEST_WAIT = LEASE_TTL.multipliedBy(3);

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    /** In true time, a writer has no successor, and a reader has no writer as a successor. */
    private static final class Model {
        final Set<Long> tokens = new HashSet<>();
        long highest;
        long highestWriter;

        void granted(long floor, long token, boolean write) {
            assertThat(tokens.add(token)).as("token %d is new", token).isTrue();
            assertThat(token).as("tokens rise").isGreaterThan(floor);
            highest = Math.max(highest, token);
            highestWriter = Math.max(highestWriter, write ? token : 0);
            held(token, write);
        }

        void held(long token, boolean write) {
            assertThat(token)
                    .as("the token of a %s", write ? "writer" : "reader")
                    .isGreaterThanOrEqualTo(write ? highest : highestWriter);
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seeds")
    void writerOverlapsNoOtherHolderUnderFaults(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            Model model = new Model();
            for (int i = 0; i < 6; i++) {
                // Expiry cannot clean up after the first client's abandoned requests.
                SimulatedClient client =
                        i < 4
                                ? simulation.client(i == 0 ? Duration.ofHours(1) : LEASE_TTL)
                                : simulation.clients.get(i - 4);
                client.spawn(
                        () -> {
                            while (simulation.running()) {
                                attempt(simulation, client, model);
                            }
                        });
            }
            simulation.run(Duration.ofSeconds(60));
            assertThat(model.tokens).hasSizeGreaterThan(1);
            for (SimulatedClient client : simulation.clients) {
                client.call(
                        () ->
                                client.join(lockOf(client).writeLock().acquireAsync())
                                        .releaseAsync());
            }
            for (SimulatedClient client : simulation.clients) {
                client.call(() -> client.join(client.coordination().closeAsync()));
            }
            simulation.assertStateBecomesEmpty();
        }
    }

    private static void attempt(
            CoordinationSimulation simulation, SimulatedClient client, Model model)
            throws InterruptedException {
        FencedReadWriteLock lock = lockOf(client);
        boolean write = simulation.random().nextBoolean();
        FencedLock half = write ? lock.writeLock() : lock.readLock();
        long floor = model.highest;
        if (!half.tryLock(simulation.upTo(LONGEST_WAIT).toNanos(), TimeUnit.NANOSECONDS)) {
            return;
        }
        try {
            model.granted(floor, half.token(), write);
            client.sleep(simulation.upTo(LONGEST_WAIT));
            model.held(half.token(), write);
            if (write && simulation.random().nextBoolean()) {
                lock.readLock().lock();
                half.unlock();
                client.sleep(simulation.upTo(LONGEST_WAIT));
                model.held(lock.readLock().token(), false);
            }
        } catch (LockLostException e) {
            assertThat(lock.writeLock().isHeldByCurrentThread()).isFalse();
            assertThat(lock.readLock().isHeldByCurrentThread()).isFalse();
        }
        for (FencedLock owed : List.of(lock.writeLock(), lock.readLock())) {
            if (owed.isHeldByCurrentThread()) {
                owed.unlock();
            } else if (owed.getHoldCount() > 0) {
                assertThatThrownBy(owed::unlock).isInstanceOf(LockLostException.class);
            }
        }
    }

    @Test
    void requestsAreServedInOrderAndConsecutiveReadersShare() {
        try (var simulation = new CoordinationSimulation(1)) {
            List<CompletableFuture<Permit>> requests = new ArrayList<>();
            for (char mode : "rwrrwr".toCharArray()) {
                FencedReadWriteLock lock = lockOf(simulation.client());
                requests.add((mode == 'r' ? lock.readLock() : lock.writeLock()).acquireAsync());
                simulation.pass(SECOND);
            }
            simulation.snapshot();
            simulation.nodes.forEach(SimulatedNode::kill);
            simulation.heal();
            for (int holders : List.of(1, 1, 2, 1, 1)) {
                simulation.pass(LEASE_TTL);
                List<CompletableFuture<Permit>> granted = requests.subList(0, holders);
                assertThat(requests).filteredOn(CompletableFuture::isDone).isEqualTo(granted);
                for (CompletableFuture<Permit> request : granted) {
                    var unused = request.join().releaseAsync();
                }
                granted.clear();
            }
        }
    }

    @Test
    void downgradePassesWaitersAndKeepsWritersOut() {
        run(
                (client, lock, other) -> {
                    lock.writeLock().lock();
                    long token = lock.writeLock().token();
                    CompletableFuture<Permit> reader = other.readLock().acquireAsync();
                    CompletableFuture<Permit> writer = other.writeLock().acquireAsync();
                    client.sleep(SECOND);

                    assertThat(lock.readLock().tryLock()).isTrue();
                    lock.writeLock().lock();
                    lock.writeLock().unlock();
                    assertThat(lock.writeLock().isLocked()).isTrue();
                    assertThat(lock.readLock().isLocked()).isFalse();
                    assertThat(reader).isNotDone();
                    lock.writeLock().unlock();

                    assertThat(lock.writeLock().isLocked()).isFalse();
                    assertThat(lock.readLock().isLocked()).isTrue();
                    assertThat(lock.readLock().token()).isEqualTo(token);
                    client.join(client.join(reader).releaseAsync());
                    assertThat(lock.readLock().tryLock()).as("reentry passes a writer").isTrue();
                    lock.readLock().unlock();
                    client.sleep(SECOND);
                    assertThat(writer).isNotDone();
                    lock.readLock().unlock();
                    assertThat(client.join(writer).token()).isGreaterThan(token);
                });
    }

    @Test
    void unlockingTheInnerReadLockKeepsTheWriteLock() {
        run(
                (client, lock, other) -> {
                    lock.writeLock().lock();
                    lock.readLock().lock();
                    lock.readLock().unlock();
                    assertThatThrownBy(lock.readLock()::unlock)
                            .hasMessageContaining("does not hold read lock");
                    assertThat(client.join(other.readLock().tryAcquireAsync(SECOND))).isEmpty();
                    assertThat(client.coordination().lock(Primitive.NAME).isLocked()).isFalse();
                    lock.writeLock().unlock();
                    assertThat(client.join(other.writeLock().tryAcquireAsync(SECOND))).isPresent();
                });
    }

    @Test
    void upgradeFailsAndLeavesTheReadLockHeld() {
        run(
                (client, lock, other) -> {
                    lock.readLock().lock();
                    FencedLock write = lockOf(client).writeLock();
                    assertThatThrownBy(write::lock)
                            .isExactlyInstanceOf(IllegalMonitorStateException.class)
                            .hasMessageContaining("unlock the read lock first");
                    assertThatThrownBy(write::tryLock).hasMessageContaining("unlock the read lock");
                    assertThat(lock.readLock().isHeldByCurrentThread()).isTrue();
                    assertThat(client.join(other.readLock().tryAcquireAsync(Duration.ZERO)))
                            .as("no writer was left in the queue")
                            .isPresent();
                });
    }

    @Test
    void lossIsReportedOnceBeforeEitherLockCanBeTakenAgain() {
        run(
                (client, lock, other) -> {
                    lock.writeLock().lock();
                    lock.readLock().lock();
                    CompletableFuture<Void> unlockedInTime = lock.readLock().lost();
                    lock.readLock().unlock();
                    lock.readLock().lock();
                    long token = lock.readLock().token();
                    client.process.pause();
                    client.join(lock.writeLock().lost());
                    client.join(lock.readLock().lost());

                    assertThat(unlockedInTime).isNotDone();
                    assertThatThrownBy(lock.readLock()::lock).isInstanceOf(LockLostException.class);
                    lock.writeLock().lock();
                    assertThat(lock.writeLock().token()).isGreaterThan(token);
                    assertThat(lock.readLock().isHeldByCurrentThread()).isFalse();
                    lock.writeLock().unlock();
                    assertThat(lock.readLock().isLocked()).as("nothing was downgraded").isFalse();
                });
    }

    private interface Steps {
        void run(SimulatedClient client, FencedReadWriteLock lock, FencedReadWriteLock other);
    }

    /** Runs steps on a client's thread. A pause of the client ends after several TTLs. */
    private static void run(Steps steps) {
        try (var simulation = new CoordinationSimulation(1)) {
            SimulatedClient client = simulation.client();
            FencedReadWriteLock other = lockOf(simulation.client());
            simulation.time.after(LONGEST_WAIT.toNanos(), "resume", simulation::heal);
            SimulatedThread thread = client.spawn(() -> steps.run(client, lockOf(client), other));
            simulation.await("the steps end", thread::isDone);
        }
    }

    private static FencedReadWriteLock lockOf(SimulatedClient client) {
        return client.coordination().readWriteLock(Primitive.NAME);
    }
}
