/** Observes the local host and describes it in the API's types. */
@NullMarked
package dev.lockstep.raft.admin.local;

import org.jspecify.annotations.NullMarked;
