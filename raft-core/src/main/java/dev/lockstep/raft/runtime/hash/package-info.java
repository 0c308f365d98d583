/**
 * Describes a state that is hashed in parts, so that releases with different types can be compared.
 */
@NullMarked
package dev.lockstep.raft.runtime.hash;

import org.jspecify.annotations.NullMarked;
