package dev.lockstep.raft.rocksdb;

/**
 * A key and its value.
 *
 * @param <K> the type of the key
 * @param <V> the type of the value
 */
public record Row<K, V>(K key, V value) {}
