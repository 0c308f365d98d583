package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.Finding;
import java.util.List;

/**
 * A warning or critical finding, with the findings that follow from it.
 *
 * @param finding the cause, which has the worst severity of its consequences
 * @param consequences the findings that end with the cause. One may be listed under several causes
 */
public record Cause(Finding finding, List<Finding> consequences) {}
