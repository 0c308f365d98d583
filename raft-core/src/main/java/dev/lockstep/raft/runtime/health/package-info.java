/**
 * The checks behind a host's findings, one class for each subject. Any thread may run them. They
 * write nothing and send no message, so quiescent groups stay quiescent.
 */
@NullMarked
package dev.lockstep.raft.runtime.health;

import org.jspecify.annotations.NullMarked;
