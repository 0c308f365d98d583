/** The client's side: connections, leader discovery, retries and sessions. */
@NullMarked
package dev.lockstep.raft.client.routing;

import org.jspecify.annotations.NullMarked;
