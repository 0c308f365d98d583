package dev.lockstep.raft.archfixtures.layers.model;

final class FinePlace {}
