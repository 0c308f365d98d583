/** A scheduled job that runs on one of three instances. */
@NullMarked
package dev.lockstep.examples.scheduler;

import org.jspecify.annotations.NullMarked;
