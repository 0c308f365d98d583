package dev.lockstep.raft.coordination.inspect;

/** An atomic long that is not zero, and its value. */
public record AtomicLongInfo(String name, long value) {}
