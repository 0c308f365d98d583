package dev.lockstep.raft.benchmarks.replication;

import java.io.IOException;
import java.time.Duration;

/**
 * Runs one cell's load before each of its measurements, until the JIT compilers are idle under that
 * load. All rounds share the limits on time and bytes; beyond them, a round gets one step.
 */
final class Ramp {
    /** Linux counts CPU time in ticks of 10 ms, so a shorter step could not resolve a percent. */
    static final Duration STEP = Duration.ofSeconds(1);

    /** Most systems never shorten their logs, and each node stores every command. */
    static final long MAX_BYTES = 1L << 30;

    private static final double IDLE_PERCENT = 3;

    /** Compilations come in bursts, so one idle step may be only a pause. */
    private static final int IDLE_STEPS = 2;

    /** The compilers' share of the CPU time in one step, and the bytes of its commands. */
    record Step(double compilingPercent, long bytes) {}

    /** Runs the load for {@link #STEP}. */
    @FunctionalInterface
    interface Stepper {
        Step run() throws IOException, InterruptedException;
    }

    private long stepsLeft;
    private long bytesLeft = MAX_BYTES;
    private int idleSteps;

    Ramp(Duration limit) {
        stepsLeft = limit.dividedBy(STEP);
    }

    /** Runs at least one step, and returns whether the compilers are idle. */
    boolean run(Stepper stepper) throws IOException, InterruptedException {
        do {
            Step step = stepper.run();
            idleSteps = step.compilingPercent() < IDLE_PERCENT ? idleSteps + 1 : 0;
            stepsLeft--;
            bytesLeft -= step.bytes();
        } while (idleSteps < IDLE_STEPS && stepsLeft > 0 && bytesLeft > 0);
        return idleSteps >= IDLE_STEPS;
    }
}
