package dev.lockstep.raft.admin.api;

import java.util.List;

/**
 * A page of one node's groups, by default sorted by name.
 *
 * @param total the number of groups that match the filters
 * @param offset the position of the first group of this page
 * @param groups the groups of this page
 */
public record GroupPage(int total, int offset, List<GroupInfo> groups) {}
