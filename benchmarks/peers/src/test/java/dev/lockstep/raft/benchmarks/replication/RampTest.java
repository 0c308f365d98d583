package dev.lockstep.raft.benchmarks.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class RampTest {
    @Test
    void runsUntilTwoStepsInARowAreIdle() throws Exception {
        Ramp ramp = new Ramp(Ramp.STEP.multipliedBy(100));

        assertThat(run(ramp, 0, 20, 1, 20, 5, 1, 1)).isTrue();
        assertThat(run(ramp, 0, 1)).as("a warm cell needs one step").isTrue();
        assertThat(run(ramp, 0, 20, 1, 1)).as("another cell discarded compiled code").isTrue();
    }

    @Test
    void roundsShareTheTimeLimit() throws Exception {
        Ramp ramp = new Ramp(Ramp.STEP.multipliedBy(5));

        assertThat(run(ramp, 0, 1, 1)).isTrue();
        assertThat(run(ramp, 0, 20, 20, 20)).isFalse();
        assertThat(run(ramp, 0, 20)).isFalse();
    }

    @Test
    void stopsAtTheLimitOnWrittenBytes() throws Exception {
        Ramp ramp = new Ramp(Ramp.STEP.multipliedBy(100));

        assertThat(run(ramp, Ramp.MAX_BYTES / 2, 20, 20)).isFalse();
    }

    /** Fails unless the ramp takes exactly one step for each percentage. */
    private static boolean run(Ramp ramp, long bytesPerStep, int... percents) throws Exception {
        Queue<Integer> left = new ArrayDeque<>(Arrays.stream(percents).boxed().toList());
        boolean idle = ramp.run(() -> new Ramp.Step(left.remove(), bytesPerStep));
        assertThat(left).isEmpty();
        return idle;
    }
}
