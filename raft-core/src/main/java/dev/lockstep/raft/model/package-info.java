/**
 * Value types shared by the API, the protocol and the plug-ins: IDs, log positions, entries,
 * payloads, membership, options and exceptions. Values are immutable and can be shared between
 * threads. Constructors throw {@link IllegalArgumentException} for invalid components.
 *
 * <p>Section numbers (§) refer to Diego Ongaro's dissertation, <i>Consensus: Bridging Theory and
 * Practice</i>.
 */
@NullMarked
package dev.lockstep.raft.model;

import org.jspecify.annotations.NullMarked;
