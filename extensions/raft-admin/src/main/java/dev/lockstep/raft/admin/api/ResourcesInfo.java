package dev.lockstep.raft.admin.api;

import dev.lockstep.raft.spi.ResourceUse;
import java.util.List;

/**
 * The shared resources of one node.
 *
 * @param node the node's name
 * @param resources each resource with the owners that hold the most of it
 */
public record ResourcesInfo(String node, List<ResourceUse> resources) {
    /** The path that serves this record. */
    public static final String PATH = "/v1/resources";
}
