/** Makes up for what a custom store or wrapper may omit or get wrong. */
@NullMarked
package dev.lockstep.raft.runtime.plugin;

import org.jspecify.annotations.NullMarked;
