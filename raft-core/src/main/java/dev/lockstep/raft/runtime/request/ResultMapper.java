package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.Payload;

/** Converts a result and its log index into the value that the client receives. */
@FunctionalInterface
public interface ResultMapper<T> {
    T of(long index, Payload response);
}
