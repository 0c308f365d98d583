/**
 * Publishes a host's metrics to Micrometer. Measurements are recorded on the host's threads, and
 * gauges are read on the registry's.
 */
@NullMarked
package dev.lockstep.raft.metrics.micrometer;

import org.jspecify.annotations.NullMarked;
