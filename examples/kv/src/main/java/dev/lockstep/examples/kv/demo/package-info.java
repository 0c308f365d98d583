/**
 * The demo: three local server processes, and a check that acknowledged writes survive a failover.
 * It runs on the main thread, with one log-forwarding thread per server. {@code AotCache} uses the
 * same client to train the image's ahead-of-time cache.
 */
@NullMarked
package dev.lockstep.examples.kv.demo;

import org.jspecify.annotations.NullMarked;
