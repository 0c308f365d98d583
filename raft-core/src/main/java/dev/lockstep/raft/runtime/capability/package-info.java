/** What hosts tell each other about themselves: attributes, feature levels and command schemas. */
@NullMarked
package dev.lockstep.raft.runtime.capability;

import org.jspecify.annotations.NullMarked;
