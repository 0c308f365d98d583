package dev.lockstep.raft.spi;

/**
 * An optional interface of a {@link DurableStateMachine} whose store reports to the host's metrics.
 */
public interface MeasuredStore {
    /**
     * Returns a live view of the store, which follows it through restores. Called each time the
     * group is opened, before the store is.
     */
    StoreMetrics liveStoreMetrics();
}
