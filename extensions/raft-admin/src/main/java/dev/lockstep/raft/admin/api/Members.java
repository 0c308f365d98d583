package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * A group's configuration.
 *
 * @param index the index of its log entry
 * @param committed whether it is known to be committed
 * @param voters the voters, including witnesses
 * @param outgoing the previous voters, during joint consensus
 * @param learners the members that do not vote
 * @param joining the learners that will be promoted when they have caught up
 * @param witnesses the members that store no commands
 */
public record Members(
        long index,
        boolean committed,
        List<String> voters,
        List<String> outgoing,
        List<String> learners,
        List<String> joining,
        List<String> witnesses) {}
