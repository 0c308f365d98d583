/**
 * State machines whose commands, queries and state are records. Extend {@link
 * dev.lockstep.raft.jackson.JsonStateMachine}, and create its codecs with {@link
 * dev.lockstep.raft.jackson.JsonCodecs}.
 */
@NullMarked
package dev.lockstep.raft.jackson;

import org.jspecify.annotations.NullMarked;
