package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.spi.DurableStateMachine;
import java.nio.file.Path;

/**
 * Creates a replica's durable state machine for {@link RaftCluster#openDurable}.
 *
 * @param <M> the state machine type
 */
@FunctionalInterface
public interface StoreFactory<M extends DurableStateMachine> {
    /**
     * Creates a state machine on a directory that is empty, or as the replica's last one left it.
     */
    M create(Path directory) throws Exception;
}
