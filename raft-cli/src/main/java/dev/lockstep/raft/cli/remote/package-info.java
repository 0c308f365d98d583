/** Sends requests to the admin endpoints of a cluster. */
@NullMarked
package dev.lockstep.raft.cli.remote;

import org.jspecify.annotations.NullMarked;
