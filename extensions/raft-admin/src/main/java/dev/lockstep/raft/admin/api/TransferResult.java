package dev.lockstep.raft.admin.api;

/**
 * A completed leadership transfer.
 *
 * @param group the group's name
 * @param leader the new leader
 */
public record TransferResult(String group, String leader) {}
