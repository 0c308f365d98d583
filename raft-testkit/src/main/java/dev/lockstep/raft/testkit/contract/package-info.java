/**
 * Provides contract tests for custom storage and transport implementations. They need JUnit
 * Jupiter, which is an optional dependency of the test kit.
 */
@NullMarked
package dev.lockstep.raft.testkit.contract;

import org.jspecify.annotations.NullMarked;
