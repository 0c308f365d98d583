/** File names, operations and errors, handled alike on Linux, Windows and macOS. */
@NullMarked
package dev.lockstep.raft.runtime.files;

import org.jspecify.annotations.NullMarked;
