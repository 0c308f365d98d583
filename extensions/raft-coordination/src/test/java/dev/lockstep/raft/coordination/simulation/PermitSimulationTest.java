package dev.lockstep.raft.coordination.simulation;

import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.LEASE_TTL;
import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.MAX_DRIFT_PPM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LeaderElection;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks locks, elections and semaphores against {@link PermitModel} under faults.
 *
 * <p>Clients never believe that they hold more than the capacity, tokens rise, waiters are served
 * in order, abandoned requests hold nothing, and the state ends empty.
 */
class PermitSimulationTest {
    private static final Duration RUN = Duration.ofSeconds(60);
    private static final Duration LONGEST_WAIT = LEASE_TTL.multipliedBy(3);

    /** Outlasts a run, so that expiry cannot clean up after an abandoned request. */
    private static final Duration LONG_TTL = Duration.ofHours(1);

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    static Stream<Arguments> cases() {
        return seeds().boxed()
                .flatMap(
                        seed ->
                                Stream.of(
                                        Arguments.of(Primitive.LOCK, 3 * seed),
                                        Arguments.of(Primitive.ELECTION, 3 * seed + 1),
                                        Arguments.of(Primitive.SEMAPHORE, 3 * seed + 2)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag("slow")
    void holdersNeverExceedTheCapacity(Primitive primitive, long seed) {
        contend(primitive, seed, LEASE_TTL);
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag("slow")
    void abandonedRequestsHoldNothing(Primitive primitive, long seed) {
        contend(primitive, seed, LONG_TTL);
    }

    private static void contend(Primitive primitive, long seed, Duration ttl) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            PermitModel model = new PermitModel(primitive.capacity);
            for (int i = 0; i < 6; i++) {
                SimulatedClient client =
                        i < 3 ? simulation.client(ttl) : simulation.clients.get(i - 3);
                client.spawn(
                        () -> {
                            while (simulation.running()) {
                                attempt(simulation, client, primitive, model, ttl);
                                client.sleep(simulation.upTo(LEASE_TTL));
                            }
                        });
            }
            simulation.run(RUN);
            assertThat(model.grants()).isGreaterThan(1);
            assertUsableAndClean(simulation, primitive);
        }
    }

    private static void attempt(
            CoordinationSimulation simulation,
            SimulatedClient client,
            Primitive primitive,
            PermitModel model,
            Duration ttl)
            throws InterruptedException {
        int count = 1 + simulation.random().nextInt(primitive.capacity);
        long floor = model.highestToken();
        Duration timeout = simulation.upTo(LONGEST_WAIT);
        Optional<Permit> result =
                switch (simulation.random().nextInt(4)) {
                    case 0 -> Optional.of(client.join(primitive.acquire(client, count)));
                    case 1 -> primitive.acquireOrCancel(client, count, timeout);
                    case 2 -> primitive.tryAcquire(client, count, timeout);
                    default -> primitive.tryAcquire(client, count, Duration.ZERO);
                };
        if (result.isPresent()) {
            try (Permit permit = result.get()) {
                model.granted(floor, permit.token(), count, permit::isHeld);
                client.sleep(simulation.upTo(LONGEST_WAIT));
                if (!permit.isHeld()) {
                    assertThat(ttl).as("the TTL of a lost lease").isLessThan(RUN);
                    client.join(permit.lost());
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag("slow")
    void waitersAreServedInOrderOfArrival(Primitive primitive, long seed) {
        try (var simulation = new CoordinationSimulation(seed)) {
            CompletableFuture<Void> allQueued = new CompletableFuture<>();
            Map<Long, Integer> arrivalByToken = new TreeMap<>();
            for (int i = 0; i < 6; i++) {
                int arrival = i;
                int count = 1 + simulation.random().nextInt(primitive.capacity);
                SimulatedClient client = simulation.client(LONG_TTL);
                client.spawn(
                        () -> {
                            try (Permit permit = client.join(primitive.acquire(client, count))) {
                                arrivalByToken.put(permit.token(), arrival);
                                client.join(allQueued);
                                client.sleep(LEASE_TTL);
                            }
                        });
                simulation.pass(Duration.ofSeconds(1));
            }
            simulation.snapshot();
            allQueued.complete(null);
            simulation.run(RUN.dividedBy(2));
            assertThat(arrivalByToken.values()).containsExactly(0, 1, 2, 3, 4, 5);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void reentrantLockSurvivesInterruptsAndLosses(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            PermitModel model = new PermitModel(1);
            for (int i = 0; i < 4; i++) {
                SimulatedClient client = simulation.client(i == 0 ? LONG_TTL : LEASE_TTL);
                FencedLock lock = client.coordination().lock(Primitive.NAME);
                client.spawn(
                        () -> {
                            while (simulation.running()) {
                                simulation.time.after(
                                        simulation.upTo(LONGEST_WAIT).toNanos(),
                                        "interrupt",
                                        SimulatedThread.current()::interruptWait);
                                try {
                                    lockTwice(
                                            lock,
                                            model,
                                            () -> client.sleep(simulation.upTo(LONGEST_WAIT)));
                                } catch (InterruptedException | LockLostException e) {
                                    assertThat(lock.isHeldByCurrentThread()).isFalse();
                                }
                                assertThat(lock.getHoldCount()).isZero();
                            }
                        });
            }
            simulation.run(RUN);
            assertThat(model.grants()).isGreaterThan(1);
            assertUsableAndClean(simulation, Primitive.LOCK);
        }
    }

    private static void lockTwice(FencedLock lock, PermitModel model, Runnable work)
            throws InterruptedException {
        long floor = model.highestToken();
        lock.lockInterruptibly();
        try {
            long token = lock.token();
            model.granted(floor, token, 1, () -> false); // only this thread can ask the lock
            model.checkSoleHolder(token);
            work.run();
            assertThat(lock.tryLock()).isTrue();
            lock.unlock();
            assertThat(lock.token()).isEqualTo(token);
            model.checkSoleHolder(token);
        } finally {
            lock.unlock();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void standingCandidatesEndWithOneLeaderThatAllObserve(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            PermitModel model = new PermitModel(1);
            List<LeaderElection.Candidate> candidates = new ArrayList<>();
            List<List<Long>> observations = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                LeaderElection election =
                        simulation.client().coordination().election(Primitive.NAME);
                // A separate event, because the election would catch an assertion error.
                candidates.add(
                        election.join(
                                "candidate" + i,
                                permit ->
                                        simulation.time.after(
                                                0,
                                                "elected",
                                                () ->
                                                        model.granted(
                                                                0,
                                                                permit.token(),
                                                                1,
                                                                permit::isHeld))));
                List<Long> tokens = new ArrayList<>();
                observations.add(tokens);
                election.observe(
                        leader -> leader.ifPresent(elected -> tokens.add(elected.token())));
            }
            simulation.run(RUN);
            simulation.pass(LONGEST_WAIT);
            assertThat(candidates).filteredOn(LeaderElection.Candidate::isLeader).hasSize(1);
            observations.forEach(
                    tokens ->
                            assertThat(tokens)
                                    .isSorted()
                                    .doesNotHaveDuplicates()
                                    .endsWith(model.highestToken()));
            candidates.forEach(LeaderElection.Candidate::close);
            assertUsableAndClean(simulation, Primitive.ELECTION);
        }
    }

    private static void assertUsableAndClean(
            CoordinationSimulation simulation, Primitive primitive) {
        simulation.pass(LONGEST_WAIT);
        for (SimulatedClient client : simulation.clients) {
            assertThat(client.call(() -> primitive.isFree(client)))
                    .as("free after all releases")
                    .isTrue();
            client.call(
                    () ->
                            client.join(
                                    primitive
                                            .acquire(client, primitive.capacity)
                                            .thenCompose(Permit::releaseAsync)));
            client.call(() -> client.join(client.coordination().closeAsync()));
        }
        simulation.assertStateBecomesEmpty();
    }
}
