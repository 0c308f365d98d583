package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * Whether the groups survive the loss of any one zone, with the voters that are healthy now.
 *
 * @param survives whether every group does
 * @param risks the groups that are not known to
 */
public record ZoneSafety(boolean survives, List<ZoneRisk> risks) {}
