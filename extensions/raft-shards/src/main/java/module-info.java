/** A fixed number of Raft groups on a changing set of hosts, called by key. */
module dev.lockstep.raft.shards {
    requires transitive dev.lockstep.raft.core;
    requires org.slf4j;
    requires static org.jspecify;

    exports dev.lockstep.raft.shards;
}
