/** Shards that grow from three hosts to six under load. */
@NullMarked
package dev.lockstep.examples.shards;

import org.jspecify.annotations.NullMarked;
