/**
 * Publishes replica and host state through status views, log messages, listeners, metrics and
 * flight recorder events. Code runs on the thread that reports the event, usually a core loop. Any
 * thread may read the views.
 */
@NullMarked
package dev.lockstep.raft.runtime.monitor;

import org.jspecify.annotations.NullMarked;
