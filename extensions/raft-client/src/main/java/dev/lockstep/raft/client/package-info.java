/** A remote client for processes that are not members, and the server that hosts run for it. */
@NullMarked
package dev.lockstep.raft.client;

import org.jspecify.annotations.NullMarked;
