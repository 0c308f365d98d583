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
 *
 * <p>Keep-alives ({@code proposeUrgent}) use {@code ForwardProposal.URGENT_STREAM}. They have no
 * order, are never held by {@code ProposalGate}, overtake queued replies, and complete without the
 * completion loop or the callback executor. The apply thread of a {@code KeepAliveMachine} never
 * calls the callback executor itself, because the executor may block. It hands such calls to the
 * completion loop.
 */
@NullMarked
package dev.lockstep.raft.runtime.proposal;

import org.jspecify.annotations.NullMarked;
