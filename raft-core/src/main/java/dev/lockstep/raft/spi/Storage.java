package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.StorageException;
import java.io.IOException;

/** The location of a host's durable state, usually a directory. */
@FunctionalInterface
public interface Storage {
    /**
     * Locks the storage for exclusive use, recovers its contents, and durably increments the boot
     * number. Called on the thread that starts the host.
     *
     * @return the open store, which the caller must close
     * @throws StorageException if the storage is in use, belongs to another cluster or node, or is
     *     corrupt; nothing was changed
     * @throws IOException if the storage cannot be read or written
     */
    LogStore open(ClusterId cluster, NodeId node) throws IOException;
}
