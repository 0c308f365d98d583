package dev.lockstep.raft.coordination.inspect;

/** A map that is not empty, and its number of keys. */
public record MapInfo(String name, int keys) {}
