/** The application under test, and the backends that run its nodes and inject faults. */
@NullMarked
package dev.lockstep.raft.harness.cluster;

import org.jspecify.annotations.NullMarked;
