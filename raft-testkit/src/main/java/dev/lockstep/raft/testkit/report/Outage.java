package dev.lockstep.raft.testkit.report;

import java.time.Duration;

/**
 * Summarizes the outages of one kind of fault.
 *
 * <p>A fault's outage is the longest interval in which no operation of any client succeeded,
 * between the fault's start and the start of the first fault after its end. This includes recovery.
 * An interval that is in progress when the fault ends counts until the next success, or else until
 * the last operation returns. Overlapping faults are each charged for the interval that they share.
 *
 * @param kind the kind of fault
 * @param faults how many faults of this kind were injected
 * @param median the median of their outages; the upper one if their number is even
 * @param longest the longest of their outages
 * @param longestAt when the longest outage began, measured from the start of the run
 */
public record Outage(
        String kind, int faults, Duration median, Duration longest, Duration longestAt) {}
