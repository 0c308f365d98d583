package dev.lockstep.raft.benchmarks.services;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a {@link Trial}.
 *
 * @param complete whether it ran to its end, so that its figures can be compared
 * @param problem what went wrong, or {@code null} if the service's results were verified
 */
record Result(
        boolean complete,
        @Nullable String problem,
        Map<Figure, Double> figures,
        Map<String, Integer> warnings) {}
