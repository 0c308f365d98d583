/** The handlers of the JSON API. */
@NullMarked
package dev.lockstep.raft.admin.v1;

import org.jspecify.annotations.NullMarked;
