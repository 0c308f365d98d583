package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;

/**
 * A committed command, as passed to {@link StateMachine#apply}.
 *
 * <p>Timestamps are in log time, which starts from the wall clock and then advances with real time,
 * regardless of clock steps. Only the time for which all hosts were down is measured by wall
 * clocks. Queries receive no timestamp; outside the state machine, use {@code
 * RaftGroup.logTimeMillis()}.
 *
 * @param position the command's log position. Positions increase, by term and then index, so they
 *     can serve as fencing tokens. The index alone may be reused after recovery from the permanent
 *     loss of a majority
 * @param timestampMillis the leader's log time when the command was proposed, in milliseconds since
 *     the Unix epoch. It never decreases and is the same on every replica
 * @param payload the proposed bytes, which the state machine may keep
 */
public record Command(LogPosition position, long timestampMillis, Payload payload) {}
