/** Options by configuration key, and the rules for changing them while a host runs. */
@NullMarked
package dev.lockstep.raft.runtime.options;

import org.jspecify.annotations.NullMarked;
