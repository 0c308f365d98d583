package dev.lockstep.raft.spring;

import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;

/** Opens further groups before the host becomes a bean, so that it is never ready without them. */
@FunctionalInterface
interface HostService {
    void start(RaftHost host) throws IOException;
}
