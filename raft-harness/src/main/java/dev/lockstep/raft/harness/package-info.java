/**
 * Support for end-to-end tests with real server processes. This package holds the polling helper
 * that the sub-packages share; it blocks the calling thread.
 */
@NullMarked
package dev.lockstep.raft.harness;

import org.jspecify.annotations.NullMarked;
