package dev.lockstep.raft.model;

/**
 * The latest membership in a replica's log. It takes effect on that replica even before it is
 * committed (§4.1).
 *
 * @param index the index of its log entry, or 0 for the initial configuration; compared with {@link
 *     MembershipChange#expected}
 * @param membership the group's members
 * @param committed whether the replica knows it to be committed; until then it may be rolled back
 */
public record Configuration(long index, Membership membership, boolean committed) {}
