package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupStream;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A backup that has passed its read barrier and needs a full snapshot.
 *
 * @param index the index that the snapshot must include
 * @param founding the UUID of the group's bootstrap record
 * @param mapper converts the stream into the value that the client receives
 */
public record BackupRequest<T>(
        long index,
        HostIdentity host,
        UUID founding,
        long term,
        long createdMillis,
        Function<BackupStream, T> mapper,
        Waiter<T> waiter) {
    BackupHeader header(GroupId group, SnapshotMeta meta, SnapshotId id) {
        return new BackupHeader(
                createdMillis,
                host.cluster(),
                host.node(),
                group,
                founding,
                Math.max(term, meta.position().term()),
                meta.position(),
                meta.membership(),
                id.bytes(),
                0);
    }

    /** Hands the stream to the client, or closes it if the call is cancelled or fails first. */
    void succeed(BackupStream stream) {
        T backup = mapper.apply(stream);
        CompletableFuture<T> unused =
                waiter.future()
                        .whenComplete(
                                (result, cause) -> {
                                    if (!Objects.equals(result, backup)) {
                                        stream.close();
                                    }
                                });
        waiter.succeed(backup);
    }
}
