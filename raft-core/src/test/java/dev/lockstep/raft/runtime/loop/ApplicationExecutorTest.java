package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.SuppliedClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class ApplicationExecutorTest {
    private final LoggedLines lines = new LoggedLines(ApplicationExecutor.class);
    private final List<ManualLoop> begun = new ArrayList<>();
    private final List<String> done = new ArrayList<>();
    private boolean hasCapacity;
    private boolean hasThreads = true;
    private long nowNanos = -7;
    private final ApplicationExecutor executor =
            new ApplicationExecutor(
                    task -> {
                        if (!hasCapacity) {
                            throw new RejectedExecutionException("full");
                        }
                        task.run();
                    },
                    () -> {
                        if (!hasThreads) {
                            throw new IllegalStateException("no more threads");
                        }
                        begun.add(new ManualLoop());
                        return begun.get(0);
                    },
                    new SuppliedClock(() -> nowNanos),
                    new FailStop());

    @AfterEach
    void stop() {
        lines.close();
    }

    @Test
    void rejectedTasksShareOneFallbackLoop() {
        hasCapacity = true;
        executor.execute(() -> done.add("taken"));
        assertThat(begun).isEmpty();
        hasCapacity = false;
        executor.execute(() -> done.add("refused"));
        executor.execute(() -> done.add("refused, too"));
        assertThat(done).containsExactly("taken");
        assertThat(begun).hasSize(1);
        begun.get(0).runAll();
        assertThat(done).containsExactly("taken", "refused", "refused, too");
    }

    @Test
    void fullExecutorIsReportedPeriodically() {
        for (int i = 0; i < 1_000; i++) {
            executor.execute(() -> {});
        }
        assertThat(lines.all()).hasSize(1);
        nowNanos += 30_000_000_000L;
        executor.execute(() -> {});
        assertThat(lines.all()).hasSize(2);
        assertThat(lines.all().get(1).getFormattedMessage()).contains("rejected 1000 ");
    }

    @Test
    void rejectedTaskRunsEvenWithoutAFallbackThread() {
        hasThreads = false;
        executor.execute(() -> done.add("without a thread"));
        hasThreads = true;
        executor.close();
        executor.execute(() -> done.add("after the end"));
        assertThat(done).containsExactly("without a thread", "after the end");
        assertThat(begun).isEmpty();
    }
}
