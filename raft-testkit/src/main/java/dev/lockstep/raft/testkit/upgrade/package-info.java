/** Checks that an application still reads what its earlier releases stored. */
@NullMarked
package dev.lockstep.raft.testkit.upgrade;

import org.jspecify.annotations.NullMarked;
