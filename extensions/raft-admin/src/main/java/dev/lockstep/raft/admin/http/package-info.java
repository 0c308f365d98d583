/** The HTTP server: limits, access checks and the audit log. */
@NullMarked
package dev.lockstep.raft.admin.http;

import org.jspecify.annotations.NullMarked;
