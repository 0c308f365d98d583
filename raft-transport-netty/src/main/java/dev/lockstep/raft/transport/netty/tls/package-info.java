/**
 * Loads, validates and reloads TLS credentials, and verifies peer certificates. Periodic reloads
 * run on a {@code lockstep-dns} thread, handshake cryptography on {@code lockstep-tls}, and the
 * node id check on the event loop.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.tls;

import org.jspecify.annotations.NullMarked;
