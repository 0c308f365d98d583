package dev.lockstep.raft.coordination.inspect;

/** A countdown latch that is not zero, and its count. */
public record LatchInfo(String name, int count) {}
