package dev.lockstep.raft.runtime.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueryLoopsTest {
    private final List<String> events = new ArrayList<>();

    @Test
    void threadIsStartedOnDemandAndReused() {
        ManualLoop loop = new ManualLoop();
        GroupTasks tasks =
                new QueryLoops(
                                name -> {
                                    events.add(name);
                                    return loop;
                                },
                                1)
                        .share()
                        .tasks();
        assertThat(events).isEmpty();

        for (int i = 0; i < 2; i++) {
            tasks.execute(() -> events.add("ran"));
            loop.runAll();
        }
        assertThat(events).containsExactly("query-0", "ran", "ran");
    }

    @Test
    void groupWithoutARunningQueryDoesNotWaitForOtherGroups() {
        List<ManualLoop> threads = new ArrayList<>();
        QueryLoops loops =
                new QueryLoops(
                        name -> {
                            threads.add(new ManualLoop());
                            return threads.get(threads.size() - 1);
                        },
                        1);
        for (int group = 0; group < 20; group++) {
            GroupTasks busy = loops.share().tasks();
            for (int i = 0; i < 4; i++) {
                busy.execute(() -> events.add("slow"));
            }
        }
        assertThat(threads).hasSize(16 + 16);

        loops.share().tasks().execute(() -> events.add("short"));
        threads.get(32).runAll();
        assertThat(events).containsExactly("short");

        threads.forEach(ManualLoop::runAll);
        assertThat(events).hasSize(81);
    }

    @Test
    void taskWithoutAThreadDoesNotKeepItsGroupFromStopping() {
        GroupTasks tasks =
                new QueryLoops(
                                name -> {
                                    throw new OutOfMemoryError("unable to create native thread");
                                },
                                1)
                        .share()
                        .tasks();

        assertThatThrownBy(() -> tasks.execute(() -> events.add("ran")))
                .hasMessageContaining("raise the thread limit");
        tasks.whenDone(() -> events.add("idle"));
        assertThat(events).containsExactly("idle");
    }
}
