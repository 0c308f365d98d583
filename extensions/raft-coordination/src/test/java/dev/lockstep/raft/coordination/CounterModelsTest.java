package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.simulation.CoordinationSimulation;
import dev.lockstep.raft.coordination.simulation.SimulatedClient;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.RaftException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class CounterModelsTest {
    private static final int CAPACITY = 5;
    private static final int REFILL = 7;
    private static final int PERIOD_MILLIS = 900;

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void atomicLongIsLinearizable(long seed) {
        try (var sim = new CoordinationSimulation(seed)) {
            RecordedCalls<Long> calls = new RecordedCalls<>(sim);
            for (int i = 0; i < 3; i++) {
                int id = i;
                SimulatedClient client = sim.client();
                DistributedLong counter = client.coordination().atomicLong("c");
                client.spawn(
                        () -> {
                            while (sim.running()) {
                                long n = sim.random().nextInt(5) - 2L;
                                switch (sim.random().nextInt(6)) {
                                    case 0 -> calls.read(id, "get", counter::get, value -> value);
                                    case 1 ->
                                            calls.write(
                                                    id,
                                                    "set " + n,
                                                    () -> counter.getAndSet(n),
                                                    value -> value,
                                                    value -> n);
                                    case 2 ->
                                            calls.write(
                                                    id,
                                                    "replace " + n,
                                                    () -> counter.compareAndSet(n, 9),
                                                    value -> value == n,
                                                    value -> value == n ? 9 : value);
                                    default ->
                                            calls.write(
                                                    id,
                                                    "add " + n,
                                                    () -> counter.addAndGet(n),
                                                    value -> value + n,
                                                    value -> value + n);
                                }
                                client.sleep(sim.upTo(Duration.ofSeconds(3)));
                            }
                        });
            }
            sim.run(Duration.ofSeconds(40));
            calls.assertLinearizable(0L);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void rateLimiterMatchesATokenBucket(long seed) {
        try (var sim = new CoordinationSimulation(seed)) {
            Map<String, BucketModel> models = new TreeMap<>();
            for (int i = 0; i < 3; i++) {
                SimulatedClient client = sim.client();
                client.spawn(
                        () -> {
                            while (sim.running()) {
                                // Changing names keeps most buckets free of unknown outcomes, and
                                // so exact.
                                String name = "r" + TimeUnit.NANOSECONDS.toSeconds(sim.now()) / 15;
                                RateLimiter limiter =
                                        client.coordination()
                                                .rateLimiter(
                                                        name,
                                                        CAPACITY,
                                                        REFILL,
                                                        Duration.ofMillis(PERIOD_MILLIS));
                                models.computeIfAbsent(name, unused -> new BucketModel())
                                        .attempt(limiter, 1 + sim.random().nextInt(2));
                                client.sleep(sim.upTo(Duration.ofSeconds(3)));
                            }
                        });
            }
            sim.run(Duration.ofSeconds(40));
            models.values().forEach(BucketModel::check);
            assertThat(
                            models.values().stream()
                                    .flatMap(model -> model.attempts.stream())
                                    .map(attempt -> attempt.decision().granted()))
                    .contains(true, false);
        }
    }

    private record Attempt(int tokens, RateLimiter.Decision decision) {}

    /** Replays decisions in log order. An unknown outcome may have taken its tokens at any time. */
    private static final class BucketModel {
        final List<Attempt> attempts = new ArrayList<>();
        long unknownTokens;

        void attempt(RateLimiter limiter, int tokens) {
            try {
                attempts.add(new Attempt(tokens, limiter.attempt(tokens)));
            } catch (RaftException e) {
                unknownTokens += e instanceof OutcomeUnknown ? tokens : 0;
            }
        }

        void check() {
            attempts.sort(
                    Comparator.comparing(
                            Attempt::decision,
                            Comparator.comparingLong(RateLimiter.Decision::logTimeMillis)
                                    .thenComparingInt(decision -> -decision.remaining())
                                    .thenComparing(RateLimiter.Decision::retryAfter)));
            long full = (long) CAPACITY * PERIOD_MILLIS;
            long level = full;
            long time = 0;
            for (Attempt attempt : attempts) {
                RateLimiter.Decision decision = attempt.decision();
                level = Math.min(full, level + (decision.logTimeMillis() - time) * REFILL);
                time = decision.logTimeMillis();
                if (decision.granted()) {
                    level -= (long) attempt.tokens() * PERIOD_MILLIS;
                } else {
                    assertThat(decision.remaining()).isLessThan(attempt.tokens());
                }
                assertThat(level).as("level after %s", attempt).isNotNegative();
                assertThat(level / PERIOD_MILLIS - decision.remaining())
                        .as("tokens missing at %s", attempt)
                        .isBetween(0L, unknownTokens);
            }
        }
    }
}
