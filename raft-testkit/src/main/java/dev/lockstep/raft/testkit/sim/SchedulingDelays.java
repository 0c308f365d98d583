package dev.lockstep.raft.testkit.sim;

/**
 * Describes how long the simulated operating system delays tasks.
 *
 * @param maxHandOffNanos the maximum normal delay before a ready task runs
 * @param maxTimerLateNanos the maximum delay of a timer after its deadline
 * @param stallChance the probability that a task stalls, as under load
 * @param maxStallNanos the maximum duration of a stall
 */
public record SchedulingDelays(
        long maxHandOffNanos, long maxTimerLateNanos, double stallChance, long maxStallNanos) {
    /** The delays of a mostly idle machine. */
    public static final SchedulingDelays CALM = new SchedulingDelays(20_000, 200_000, 0, 1);

    /** The delays of an overloaded machine, with occasional stalls. */
    public static final SchedulingDelays LOADED =
            new SchedulingDelays(100_000, 2_000_000, 0.002, 50_000_000);
}
