/** File names and file operations that work on Windows and macOS as they do on Linux. */
@NullMarked
package dev.lockstep.raft.runtime.files;

import org.jspecify.annotations.NullMarked;
