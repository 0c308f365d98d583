package dev.lockstep.raft.spring;

/**
 * Published once for each {@link LeadershipTakenEvent}, when the leadership has ended or the
 * application is stopping. Another instance may already be the leader.
 *
 * @param group the group's name
 * @param term the term of the leadership that ended
 */
public record LeadershipLostEvent(String group, long term) {}
