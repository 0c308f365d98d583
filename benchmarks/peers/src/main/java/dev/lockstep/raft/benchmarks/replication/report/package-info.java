/** Results as Markdown tables, JSON and SVG charts. */
@NullMarked
package dev.lockstep.raft.benchmarks.replication.report;

import org.jspecify.annotations.NullMarked;
