package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.SuppliedClock;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Stall detection, with loops and a clock that the test advances. */
@Isolated
class LoopWatchTest {
    private static final long SECOND = 1_000_000_000L;

    private final List<String> reported = new ArrayList<>();
    private final ManualLoop core = new ManualLoop();
    private final ManualLoop end = new ManualLoop();
    private final ManualLoop apply = new ManualLoop();
    private long nowNanos = 100 * SECOND;

    private final Clock clock = new SuppliedClock(() -> nowNanos);

    private final LoopWatch watch =
            new LoopWatch(
                    clock,
                    Duration.ofSeconds(1),
                    new RaftListener() {
                        @Override
                        public void loopStalled(String loop, Duration since, String stack) {
                            assertThat(stack).contains("LoopWatchTest"); // the thread that ran it
                            reported.add(loop + " " + since.toMillis());
                        }
                    });

    @BeforeEach
    void start() {
        watch.add("core", core, true);
        watch.add("end", end, true);
        watch.add("apply-0", apply, false);
        watch.start(end);
        turn(core, apply);
        turn(core, apply);
    }

    /**
     * Passes half the stall timeout, runs the check on the end loop, and then runs the given loops.
     */
    private void turn(ManualLoop... turning) {
        nowNanos += SECOND / 2;
        end.fireTimers();
        for (ManualLoop loop : turning) {
            loop.runAll();
        }
    }

    @Test
    void responsiveLoopsAreNotReported() {
        for (int i = 0; i < 100; i++) {
            turn(core, apply);
        }
        assertThat(reported).isEmpty();
        assertThat(watch.stalled()).isEmpty();
    }

    /** Passes time within a class loader, at a depth of the stack that stands for its caller. */
    private void turnWhileLoading(int depth) {
        if (depth > 0) {
            turnWhileLoading(depth - 1);
            return;
        }
        ClassLoader slow =
                new ClassLoader(null) {
                    @Override
                    protected Class<?> findClass(String name) {
                        turn(apply);
                        return Object.class;
                    }
                };
        assertThatCode(() -> slow.loadClass("Slow")).doesNotThrowAnyException();
    }

    @Test
    void loopThatLoadsOneClassAfterAnotherIsNotBlocked() {
        for (int i = 0; i < 10; i++) {
            turnWhileLoading(i);
        }
        assertThat(reported).isEmpty();
        assertThat(watch.stalled()).isEmpty();

        for (int i = 0; i < 3; i++) {
            turnWhileLoading(0);
        }
        assertThat(reported).containsExactly("core 1000");
    }

    @Test
    void blockedLoopIsReportedOnceWithWhetherItIsVital() {
        for (int i = 0; i < 10; i++) {
            turn(core);
        }
        assertThat(reported).containsExactly("apply-0 1000");
        assertThat(watch.stalled())
                .containsExactly(new LoopWatch.Stalled("apply-0", false, 9 * SECOND / 2));
        turn(core, apply);
        assertThat(watch.stalled()).isEmpty();
    }

    @Test
    void repeatedlyBlockedLoopIsReportedPeriodically() {
        for (int i = 0; i < 20; i++) {
            turn(core);
            turn(core);
            turn(core);
            turn(core, apply);
        }
        // In 40 seconds the loop was blocked once every two seconds.
        assertThat(reported).hasSize(2);
    }

    @Test
    void processPauseIsNotMistakenForABlockedLoop() {
        turn(); // all were probed
        nowNanos += 60 * SECOND;
        assertThat(watch.stalled()).as("a health check may run first").isEmpty();
        end.fireTimers();
        assertThat(reported).isEmpty();
        core.runAll();
        apply.runAll();
        turn(core, apply);
        assertThat(reported).isEmpty();
    }

    @Test
    void blockedCompletionLoopIsReportedByTheFirstCheck() {
        for (int i = 0; i < 20; i++) {
            nowNanos += SECOND / 2;
            core.fireTimers();
            apply.runAll();
        }
        assertThat(reported).containsExactly("end 1000");
        assertThat(watch.stalled()).containsExactly(new LoopWatch.Stalled("end", true, 9 * SECOND));
    }

    /** A leader runs callbacks on an apply loop, and a follower on the end loop. */
    @Test
    void warningsForLoopsThatRunCallbacksNameTheRemedy() {
        try (LoggedLines log = new LoggedLines(LoopWatch.class.getName())) {
            for (int i = 0; i < 10; i++) {
                nowNanos += SECOND / 2;
                core.fireTimers();
            }
            assertThat(log.warnings())
                    .anyMatch(line -> line.contains("Loop end") && line.contains("callbacks(...)"))
                    .anyMatch(
                            line ->
                                    line.contains("Loop apply-0")
                                            && line.contains("callbacks(...)"));
        }
    }

    @Test
    void closeStopsProbing() {
        watch.close();
        turn();
        turn();
        turn();
        assertThat(watch.stalled()).isEmpty();
        assertThat(reported).isEmpty();
        assertThat(core.isIdle()).isTrue();
    }
}
