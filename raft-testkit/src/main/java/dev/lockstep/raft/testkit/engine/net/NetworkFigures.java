package dev.lockstep.raft.testkit.engine.net;

/** Holds a simulated network's message and connection counts. */
public record NetworkFigures(long sent, long dropped, long duplicated, long connections) {}
