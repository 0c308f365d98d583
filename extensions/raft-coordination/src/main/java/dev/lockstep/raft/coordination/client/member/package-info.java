/** The work that only a member does for its group: lease expiry, feature levels and quotas. */
@NullMarked
package dev.lockstep.raft.coordination.client.member;

import org.jspecify.annotations.NullMarked;
