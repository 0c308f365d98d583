/**
 * The bodies of the coordination routes that the manual specifies as JSON only. Component names are
 * the JSON field names, and must not change.
 */
@NullMarked
package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.NullMarked;
