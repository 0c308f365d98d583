/**
 * The health and metrics endpoints and the Prometheus registry. Requests are served on the single
 * {@code http} event loop.
 */
@NullMarked
package dev.lockstep.examples.kv.monitor;

import org.jspecify.annotations.NullMarked;
