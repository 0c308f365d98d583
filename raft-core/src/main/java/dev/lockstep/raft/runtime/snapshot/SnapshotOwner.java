package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.options.OptionsSource;

/** The replica that snapshot tasks report to. Called on its core loop unless noted. */
public interface SnapshotOwner extends OptionsSource {
    /** Runs the task in the replica's next turn. Thread-safe. */
    void post(Runnable task);

    /** Delivers an event to the core. */
    void step(Event event);

    /** Runs the task on the core loop after a delay. */
    void runAfter(Runnable task, long nanos);

    /** Returns whether the core has a partial snapshot file and a source for the rest. */
    boolean isDownloading();

    /** Halts the replica. */
    void fail(Fault fault);

    /**
     * Sends a chunk as {@code encoded}, which may be compressed, unless the replica has stopped.
     */
    void sendChunk(ReplicaId to, SnapshotChunk chunk, Message encoded);

    /** Reports that the snapshot at the index has been restored. Called on the apply thread. */
    void restored(long index);
}
