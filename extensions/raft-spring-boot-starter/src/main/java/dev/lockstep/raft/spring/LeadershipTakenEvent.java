package dev.lockstep.raft.spring;

/**
 * Published when this instance leads a group and has applied all earlier commands.
 *
 * @param group the group's name
 * @param term a fencing token, higher than that of every earlier leader of the group
 */
public record LeadershipTakenEvent(String group, long term) {}
