package dev.lockstep.raft.spi;

/**
 * A change to a {@link DescribedFormat} that affects stored data.
 *
 * @param message the place, what changed, and what to do
 * @param affectsOmittedValues whether it concerns a value that is stored by leaving it out
 */
public record FormatChange(String message, boolean affectsOmittedValues) {}
