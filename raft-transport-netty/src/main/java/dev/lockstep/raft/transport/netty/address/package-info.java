/**
 * Chooses and resolves the addresses to listen on and to dial. State belongs to the event loop;
 * blocking lookups run on the starting thread or a {@code lockstep-dns} thread.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.address;

import org.jspecify.annotations.NullMarked;
