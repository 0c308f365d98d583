package dev.lockstep.raft.archfixtures.layers.unknown;

/** Lives in no layer. */
final class BadPlace {}
