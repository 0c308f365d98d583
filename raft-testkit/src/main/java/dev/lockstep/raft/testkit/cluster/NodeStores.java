package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.DurableStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Owns the directories and the open stores of a cluster's durable state machines. Thread-safe. */
final class NodeStores {
    private final Map<Owner, Path> directories = new HashMap<>();
    private final Map<Owner, AutoCloseable> open = new LinkedHashMap<>();

    private record Owner(NodeId node, String group) {}

    synchronized <M extends DurableStateMachine> M open(
            NodeId node, String group, StoreFactory<M> factory) {
        Owner owner = new Owner(node, group);
        try {
            Path directory = directories.get(owner);
            if (directory == null) {
                directory = Files.createTempDirectory("lockstep-store-");
                directories.put(owner, directory);
            }
            M machine = factory.create(directory);
            if (machine instanceof AutoCloseable closeable) {
                open.put(owner, closeable);
            }
            return machine;
        } catch (Exception e) {
            throw new IllegalStateException(
                    "cannot open the store of group " + group + " on " + node, e);
        }
    }

    /**
     * Closes a node's stores. Its host must have stopped: a native store may crash if it is in use.
     */
    synchronized void close(NodeId node) throws IOException {
        IOException failure = new IOException("a store of " + node + " did not close");
        for (Owner owner : List.copyOf(open.keySet())) {
            if (owner.node().equals(node)) {
                try {
                    Objects.requireNonNull(open.remove(owner)).close();
                } catch (Exception e) {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure.getSuppressed().length > 0) {
            throw failure;
        }
    }

    synchronized void delete() throws IOException {
        for (Path directory : directories.values()) {
            RealEnvironment.delete(directory);
        }
    }
}
