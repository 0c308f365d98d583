/**
 * Keeps the histories of a group apart, and handles replicas that are not members or have lost
 * data. An extension of Raft. Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.history;

import org.jspecify.annotations.NullMarked;
