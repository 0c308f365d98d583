/**
 * A proposal's way from admission to the log, in this order:
 *
 * <ol>
 *   <li>{@code ProposalValidator} and {@code AdmissionControl} accept it on the caller's thread.
 *   <li>{@code LocalProposals} holds it on the core loop until it has an outcome.
 *   <li>{@code ProposalGate} decides when it moves on: to {@code ProposalAppender} on a leader, and
 *       to {@code Forwarder} on a follower.
 *   <li>{@code AppendedProposals} matches it with its entry, for the applier.
 * </ol>
 */
@NullMarked
package dev.lockstep.raft.runtime.proposal;

import org.jspecify.annotations.NullMarked;
