/**
 * Keeps the library's waits and locks safe on fork-join threads and on virtual threads, and links
 * the futures of calls to their wrappers.
 */
@NullMarked
package dev.lockstep.raft.concurrent;

import org.jspecify.annotations.NullMarked;
