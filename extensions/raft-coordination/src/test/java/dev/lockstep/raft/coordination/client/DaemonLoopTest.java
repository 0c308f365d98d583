package dev.lockstep.raft.coordination.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DaemonLoopTest {
    /** Its thread ends as soon as it is idle. */
    private final DaemonLoop loop = new DaemonLoop("test", Clock.SYSTEM, 0);

    private final List<Object> seen = new ArrayList<>();

    @AfterEach
    void close() {
        loop.close();
    }

    private Thread awaitTasks() {
        return CompletableFuture.supplyAsync(Thread::currentThread, loop::execute).join();
    }

    private static long inMillis(long millis) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Test
    void tasksKeepTheirOrderWhileThreadsEndAndStart() throws Exception {
        for (int i = 0; i < 500; i++) {
            int number = i;
            loop.execute(() -> seen.add(number));
            if (i % 2 == 0) {
                awaitTasks();
            }
        }
        awaitTasks().join();
        assertThat(seen).isEqualTo(IntStream.range(0, 500).boxed().toList());
    }

    @Test
    void earlierTimerWakesAThreadThatWaitsForALaterOne() {
        CompletableFuture<Boolean> due = new CompletableFuture<>();
        loop.at(System.nanoTime() + Long.MAX_VALUE, () -> seen.add("never"));
        loop.at(inMillis(60_000), () -> seen.add("cancelled")).cancel();
        loop.at(inMillis(5), () -> due.complete(loop.inLoop()));
        assertThat(due.join()).isTrue();
        assertThat(seen).isEmpty();
    }

    @Test
    void closingDropsTimersAndEndsTheThreadButRunsLateTasks() throws Exception {
        loop.at(inMillis(600_000), () -> seen.add("timer"));
        Thread thread = awaitTasks();
        loop.close();
        thread.join();
        loop.at(inMillis(0), () -> seen.add("late timer"));
        loop.execute(() -> seen.add("late task"));
        awaitTasks().join();
        assertThat(seen).containsExactly("late task");
    }
}
