package dev.lockstep.raft.admin.coordination;

import java.util.List;

/**
 * The coordination groups that are open on one node.
 *
 * @param groups their names, sorted
 */
public record CoordinationGroups(List<String> groups) {}
