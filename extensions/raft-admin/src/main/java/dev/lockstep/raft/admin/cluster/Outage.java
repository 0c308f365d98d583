package dev.lockstep.raft.admin.cluster;

import java.util.List;

/**
 * The members that the cluster is missing, the effect on its groups, and what to do.
 *
 * @param headline the cause and its effect, in words that may change between releases
 * @param advice what ends the outage, as far as that is known
 * @param unreachable the members that neither respond nor are connected to a node that responds.
 *     They may be running on the other side of a partition
 * @param disconnected the members whose endpoints respond, but that have no Raft connection
 * @param blocking the unreachable voters of the unavailable groups; empty if one of those groups is
 *     unavailable for another reason
 */
public record Outage(
        String headline,
        String advice,
        List<String> unreachable,
        List<String> disconnected,
        List<String> blocking) {}
