/**
 * The {@code identity} and {@code peers} files. The identity is written by the thread that opens
 * the directory. Any thread may check a peer's boot; a background thread writes new ones.
 */
@NullMarked
package dev.lockstep.raft.storage.meta;

import org.jspecify.annotations.NullMarked;
