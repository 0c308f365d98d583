/**
 * The Redis commands: their table, their parsers and the client and server state that they use.
 * Parsers run on the connection's event loop; callbacks of asynchronous commands run on the thread
 * that completes the Raft call.
 */
@NullMarked
package dev.lockstep.examples.kv.command;

import org.jspecify.annotations.NullMarked;
