package dev.lockstep.raft.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SleepTest {
    private static final long SECOND = 1_000_000_000;

    private final VirtualTime time = new VirtualTime(7);
    private final SimulatedProcess process =
            new SimulatedProcess(time, MachineClock.exact(time), SchedulingDelays.CALM, "p", 1);
    private final SimulatedLoop apply = process.loop("apply-0");
    private final List<String> events = new ArrayList<>();

    @BeforeEach
    void startSleeping() {
        time.allowSleep();
        apply.execute(
                () -> {
                    apply.execute(() -> note("next"));
                    time.sleep(3 * SECOND);
                    note("woke");
                });
        time.runFor(SECOND);
    }

    @Test
    void sleepBlocksOnlyItsOwnLoop() {
        process.loop("core").execute(() -> note("core"));
        time.runFor(5 * SECOND);
        assertThat(events).containsExactly("core at 1", "woke at 3", "next at 3");
    }

    @Test
    void pauseExtendsTheSleep() {
        process.pause();
        time.runFor(5 * SECOND);
        process.resume();
        time.runFor(SECOND);
        assertThat(events).containsExactly("woke at 6", "next at 6");
    }

    @Test
    void killEndsTheSleepAndDropsQueuedTasks() {
        process.kill();
        time.runFor(5 * SECOND);
        assertThat(events).containsExactly("woke at 1");
    }

    @Test
    void closeEndsTheSleepAndRunsQueuedTasks() {
        apply.close();
        assertThat(events).containsExactly("woke at 1", "next at 1");
    }

    @Test
    void exceptionInATaskFailsTheRun() {
        apply.execute(() -> time.sleep(-1));
        assertThatThrownBy(() -> time.runFor(5 * SECOND)).hasMessageContaining("negative");
    }

    @Test
    void otherLoopsCannotSleep() {
        time.runFor(5 * SECOND);
        process.loop("core").execute(() -> time.sleep(1));
        assertThatThrownBy(() -> time.runFor(SECOND)).hasMessageContaining("only a state machine");
    }

    private void note(String event) {
        events.add(event + " at " + time.now() / SECOND);
    }
}
