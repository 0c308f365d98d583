/**
 * The protocol's messages, as a sealed family of immutable records that can be shared between
 * threads. Only transports and tests need these types.
 *
 * <p>Section numbers (§) refer to Diego Ongaro's dissertation, <i>Consensus: Bridging Theory and
 * Practice</i>.
 */
@NullMarked
package dev.lockstep.raft.message;

import org.jspecify.annotations.NullMarked;
