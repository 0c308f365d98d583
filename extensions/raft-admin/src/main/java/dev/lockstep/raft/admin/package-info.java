/** The admin endpoint. Start with {@link dev.lockstep.raft.admin.AdminServer}. */
@NullMarked
package dev.lockstep.raft.admin;

import org.jspecify.annotations.NullMarked;
