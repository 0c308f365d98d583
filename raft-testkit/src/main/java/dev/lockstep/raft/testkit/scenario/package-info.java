/**
 * Runs scenarios: text files of commands and their expected output. Everything runs on the test's
 * thread.
 */
@NullMarked
package dev.lockstep.raft.testkit.scenario;

import org.jspecify.annotations.NullMarked;
