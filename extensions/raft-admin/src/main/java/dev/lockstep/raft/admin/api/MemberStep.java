package dev.lockstep.raft.admin.api;

/**
 * One step of a membership change.
 *
 * @param action {@code ADD_VOTER}, {@code ADD_LEARNER}, {@code ADD_WITNESS}, {@code JOIN}, {@code
 *     PROMOTE}, {@code DEMOTE}, {@code REMOVE} or {@code REPLACE}
 * @param node the node to act on
 */
public record MemberStep(String action, String node) {}
