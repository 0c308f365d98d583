package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ApplicationContext;

@Tag("slow")
class LockstepLockProviderTest {
    private static final Duration AT_MOST = Duration.ofMinutes(10);
    private static final Duration AT_LEAST = Duration.ofMinutes(2);

    @TempDir Path directory;

    @AutoClose private final TestTime time = new TestTime();

    /** Each minute is a little longer, so that a lock of whole minutes has ended. */
    private Optional<SimpleLock> lock(ApplicationContext context, String name, int minute) {
        time.skipTo(Duration.ofSeconds(61L * minute));
        return lock(context, name);
    }

    private Optional<SimpleLock> lock(ApplicationContext context, String name) {
        return new LockstepLockProvider(
                        context.getBean(Coordination.class),
                        new LogTime(time::now),
                        (task, nanos) -> {})
                .lock(new LockConfiguration(ClockProvider.now(), name, AT_MOST, AT_LEAST));
    }

    @ParameterizedTest
    @CsvSource({"0, 30", "-30, 0", "-30, 30", "30, 30", "-30, -30"})
    void wrongClockTakesNoHeldLock(int holderSkewMinutes, int rivalSkewMinutes) {
        Applications.in(directory)
                .run(
                        context -> {
                            time.skewShedLock(Duration.ofMinutes(holderSkewMinutes));
                            assertThat(lock(context, "job")).isPresent();

                            time.skewShedLock(Duration.ofMinutes(rivalSkewMinutes));
                            assertThat(lock(context, "job")).isEmpty();

                            time.skipTo(AT_MOST.plusMinutes(1));
                            time.skewShedLock(Duration.ofMinutes(rivalSkewMinutes));
                            assertThat(lock(context, "job")).isPresent();
                        });
    }

    @Test
    void bothLimitsHoldAfterTheHolderExits() {
        Applications.in(directory)
                .run(
                        context -> {
                            lock(context, "finished", 0).orElseThrow().unlock();
                            assertThat(
                                            context.getBean(LockProvider.class)
                                                    .lock(
                                                            new LockConfiguration(
                                                                    ClockProvider.now(),
                                                                    "abandoned",
                                                                    AT_MOST,
                                                                    AT_LEAST)))
                                    .isPresent();
                        })
                .run(
                        context -> {
                            assertThat(lock(context, "finished", 1)).isEmpty();
                            assertThat(lock(context, "finished", 2)).isPresent();
                            assertThat(lock(context, "abandoned", 9)).isEmpty();
                            assertThat(lock(context, "abandoned", 10)).isPresent();
                        });
    }

    @Test
    void everyFailureIsALockException() {
        Applications.in(directory)
                .run(
                        context -> {
                            SimpleLock first = lock(context, "first", 0).orElseThrow();
                            SimpleLock second = lock(context, "second", 0).orElseThrow();
                            context.getBean(RaftHost.class).close();
                            assertThatThrownBy(() -> lock(context, "third", 0))
                                    .isInstanceOf(LockException.class)
                                    .hasCauseInstanceOf(NotDone.class);
                            assertThatThrownBy(first::unlock).isInstanceOf(LockException.class);
                            assertThatThrownBy(() -> second.extend(AT_MOST, AT_LEAST))
                                    .isInstanceOf(LockException.class);
                        });
    }

    @Test
    void onlyTheCurrentHolderCanUnlockOrExtend() {
        Applications.in(directory)
                .run(
                        context -> {
                            SimpleLock first = lock(context, "job", 0).orElseThrow();
                            SimpleLock second = lock(context, "job", 10).orElseThrow();
                            SimpleLock current = lock(context, "job", 20).orElseThrow();
                            first.unlock();
                            assertThat(second.extend(AT_MOST, AT_LEAST)).isEmpty();
                            assertThat(lock(context, "job", 25)).isEmpty();

                            SimpleLock extended = current.extend(AT_MOST, AT_LEAST).orElseThrow();
                            assertThat(lock(context, "job", 34)).isEmpty();
                            extended.unlock();
                            assertThat(
                                            context.getBean(Coordination.class)
                                                    .map("shedlock")
                                                    .get("job"))
                                    .isEmpty();
                        });
    }

    @Test
    void oneOfManyConcurrentCallersWins() {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            Applications.in(directory)
                    .run(
                            context -> {
                                for (int minute : List.of(0, 10)) {
                                    var attempts =
                                            Stream.generate(
                                                            () ->
                                                                    CompletableFuture.supplyAsync(
                                                                            () ->
                                                                                    lock(
                                                                                            context,
                                                                                            "job",
                                                                                            minute),
                                                                            threads))
                                                    .limit(8)
                                                    .toList();
                                    assertThat(
                                                    attempts.stream()
                                                            .filter(
                                                                    attempt ->
                                                                            attempt.join()
                                                                                    .isPresent()))
                                            .hasSize(1);
                                }
                            });
        } finally {
            threads.shutdownNow();
        }
    }
}
