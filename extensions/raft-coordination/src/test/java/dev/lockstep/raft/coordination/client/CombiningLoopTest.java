package dev.lockstep.raft.coordination.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CombiningLoopTest {
    private final DaemonLoop background = new DaemonLoop("test", Clock.SYSTEM);
    private final CombiningLoop loop = new CombiningLoop(background);
    private final List<Object> seen = new ArrayList<>();

    @AfterEach
    void close() {
        loop.close();
    }

    private void awaitTasks() {
        CompletableFuture.runAsync(() -> {}, loop::execute).join();
    }

    @Test
    void callerRunsDispatchedTasksWithoutNesting() {
        loop.dispatch(
                () -> {
                    loop.dispatch(() -> seen.add(Thread.currentThread()));
                    seen.add("first");
                });
        assertThat(seen).containsExactly("first", Thread.currentThread());
        assertThat(loop.inLoop()).isFalse();
    }

    @Test
    void executedTaskRunsInTheBackgroundAndKeepsItsPlace() {
        loop.dispatch(
                () -> {
                    loop.execute(() -> seen.add(background.inLoop()));
                    loop.dispatch(() -> seen.add("last"));
                });
        awaitTasks();
        assertThat(seen).containsExactly(true, "last");
    }

    @Test
    void callerRunsOnlyOneTurn() {
        loop.dispatch(
                () ->
                        IntStream.range(0, 100)
                                .forEach(i -> loop.dispatch(() -> seen.add(background.inLoop()))));
        awaitTasks();
        assertThat(seen).hasSize(100);
        assertThat(seen.indexOf(true)).isEqualTo(CombiningLoop.TASKS_PER_TURN - 1);
    }

    @Test
    void dueTimerCanStillBeCancelled() {
        loop.dispatch(
                () -> {
                    var timer = loop.at(System.nanoTime(), () -> seen.add("timer"));
                    CompletableFuture.runAsync(() -> seen.add("due"), background::execute).join();
                    timer.cancel();
                });
        awaitTasks();
        assertThat(seen).containsExactly("due");
    }

    @Test
    void concurrentSubmittersLoseNoTask() {
        IntStream.range(0, 20_000).parallel().forEach(i -> loop.dispatch(() -> seen.add(i)));
        awaitTasks();
        assertThat(seen).hasSize(20_000).doesNotContainNull();
    }
}
