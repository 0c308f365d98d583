package dev.lockstep.raft.spring;

import dev.lockstep.raft.shards.Shards;

/**
 * Finds the sets that this member has started, one for each {@code Shards.Builder} bean. With only
 * one such bean, inject {@link Shards} instead. Thread-safe.
 */
@FunctionalInterface
public interface ShardSets {
    /**
     * Returns a set.
     *
     * @param name the name that was given to {@link Shards#builder}
     * @throws IllegalArgumentException if this host runs no such set
     */
    Shards get(String name);
}
