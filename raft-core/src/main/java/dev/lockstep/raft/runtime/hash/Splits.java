package dev.lockstep.raft.runtime.hash;

import java.util.List;
import java.util.Map;

/**
 * The parts whose values depend on the snapshot from which a replica has started.
 *
 * @param parents the key of the enclosing part, by each such key in {@link InParts#parts}
 * @param changes what this release has changed that can cause a difference, as operators see it,
 *     such as "added State.total"
 */
public record Splits(Map<Long, Long> parents, List<String> changes) {}
