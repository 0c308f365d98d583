/** Keeps the library's waits and locks safe on fork-join threads and on virtual threads. */
@NullMarked
package dev.lockstep.raft.concurrent;

import org.jspecify.annotations.NullMarked;
