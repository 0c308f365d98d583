package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;

/**
 * A committed command, as passed to {@link StateMachine#apply}.
 *
 * <p>Timestamps jump forward when a leader's clock does. If you expire data by timestamp, limit how
 * much time can elapse between two commands, as sessions do. Time does not advance while nothing is
 * proposed, and queries receive no timestamp.
 *
 * @param position the command's log position. Positions increase, by term and then index, so they
 *     can serve as fencing tokens. The index alone may be reused after recovery from the permanent
 *     loss of a majority
 * @param timestampMillis the leader's time when the command was proposed, in milliseconds since the
 *     Unix epoch. It never decreases and is the same on every replica
 * @param payload the proposed bytes. They may share an array with a whole message of many commands,
 *     so copy any small part that you retain for long
 */
public record Command(LogPosition position, long timestampMillis, Payload payload) {}
