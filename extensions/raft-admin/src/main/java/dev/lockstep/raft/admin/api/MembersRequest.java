package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for an atomic membership change.
 *
 * @param group the group's name; optional if the node has exactly one group
 * @param steps the steps, each for a different node
 * @param expectedIndex the configuration index that must be current, if any
 */
public record MembersRequest(
        @Nullable String group, List<MemberStep> steps, @Nullable Long expectedIndex) {}
