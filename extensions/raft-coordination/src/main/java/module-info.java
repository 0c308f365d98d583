/** Leases, fenced locks, leader election, counters and a watched map on a Raft group. */
module dev.lockstep.raft.coordination {
    requires transitive dev.lockstep.raft.core;
    requires org.slf4j;
    requires static org.jspecify;

    exports dev.lockstep.raft.coordination;
    exports dev.lockstep.raft.coordination.inspect;
    exports dev.lockstep.raft.coordination.map;
}
