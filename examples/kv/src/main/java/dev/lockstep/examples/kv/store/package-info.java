/**
 * The replicated state machine: keys, values, expiry, operations and their encoding. It is
 * deterministic and depends on no clock, randomness, I/O or hash iteration order. The state is
 * confined to the group's apply thread; requests and replies are values that any thread may use.
 */
@NullMarked
package dev.lockstep.examples.kv.store;

import org.jspecify.annotations.NullMarked;
