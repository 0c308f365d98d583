/** Publishes Lockstep's metrics and spans to Micrometer. */
// Micrometer is an automatic module, and its MeterRegistry is part of this module's API.
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic"})
module dev.lockstep.raft.metrics.micrometer {
    requires transitive dev.lockstep.raft.core;
    requires transitive micrometer.core;
    requires transitive micrometer.observation;
    requires org.slf4j;
    requires static dev.lockstep.raft.shards;
    requires static org.jspecify;

    exports dev.lockstep.raft.metrics.micrometer;
}
