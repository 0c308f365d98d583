package dev.lockstep.raft.runtime.hash;

/**
 * A part whose values depend on the snapshot from which a replica has started.
 *
 * @param name the name that operators see
 * @param key its key in {@link InParts#parts}
 * @param parentKey the key of the part that encloses it
 */
public record SplitPart(String name, long key, long parentKey) {}
