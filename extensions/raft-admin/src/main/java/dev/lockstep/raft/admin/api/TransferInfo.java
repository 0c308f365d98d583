package dev.lockstep.raft.admin.api;

/**
 * A snapshot transfer in progress.
 *
 * @param group the group's name
 * @param from the sender
 * @param to the receiver
 * @param index the last index in the snapshot
 * @param transferredBytes the bytes transferred so far
 * @param totalBytes the size of the snapshot
 */
public record TransferInfo(
        String group, String from, String to, long index, long transferredBytes, long totalBytes) {}
