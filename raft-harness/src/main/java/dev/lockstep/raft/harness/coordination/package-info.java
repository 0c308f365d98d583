/**
 * Tests locks and watches through the remote client. Requires raft-coordination and raft-client.
 */
@NullMarked
package dev.lockstep.raft.harness.coordination;

import org.jspecify.annotations.NullMarked;
