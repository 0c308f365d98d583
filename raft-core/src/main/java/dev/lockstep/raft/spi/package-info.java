/**
 * Interfaces implemented by applications and plug-ins. Most applications implement only {@link
 * dev.lockstep.raft.spi.StateMachine}. Storage, transport, listeners, metrics, event loops and
 * clocks are pluggable too. Each interface states which threads call it and how failures are
 * handled.
 */
@NullMarked
package dev.lockstep.raft.spi;

import org.jspecify.annotations.NullMarked;
