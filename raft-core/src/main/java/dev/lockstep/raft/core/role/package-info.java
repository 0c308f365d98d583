/**
 * The four roles, the transitions between them, and the wiring of the components that they use.
 * Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.role;

import org.jspecify.annotations.NullMarked;
