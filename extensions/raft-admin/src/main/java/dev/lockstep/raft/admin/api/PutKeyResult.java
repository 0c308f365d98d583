package dev.lockstep.raft.admin.api;

/**
 * The result of a request to set a key of a map.
 *
 * @param group the group's name
 * @param revision the key's new {@code modRevision}, as a decimal string
 */
public record PutKeyResult(String group, String revision) {}
