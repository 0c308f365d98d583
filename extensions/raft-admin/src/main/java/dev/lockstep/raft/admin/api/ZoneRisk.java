package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * Groups that, for the same reason, are not known to survive the loss of any one zone.
 *
 * @param groups the groups, sorted
 * @param fatalZones the zones whose loss is known to stop them
 * @param unknownNodes their voters whose zone is unknown
 * @param reason the explanation, as the rest of a sentence that starts with the groups
 */
public record ZoneRisk(
        List<String> groups, List<String> fatalZones, List<String> unknownNodes, String reason) {}
