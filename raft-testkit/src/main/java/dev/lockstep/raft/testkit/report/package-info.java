/**
 * Describes a test run with faults and writes it as one self-contained HTML file. Start at {@link
 * dev.lockstep.raft.testkit.report.RunReport}.
 */
@NullMarked
package dev.lockstep.raft.testkit.report;

import org.jspecify.annotations.NullMarked;
