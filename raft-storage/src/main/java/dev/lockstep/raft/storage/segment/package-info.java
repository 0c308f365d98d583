/**
 * Segment files: preallocation, recycling, sequential reading, and the classification of torn and
 * corrupt ranges. Driven by the opening thread and then by the log writer thread; preallocation and
 * read-ahead run in the background.
 */
@NullMarked
package dev.lockstep.raft.storage.segment;

import org.jspecify.annotations.NullMarked;
