package dev.lockstep.raft.harness.cluster;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;

/**
 * An application's administrative operations. Each makes one attempt through the node whose client
 * address is {@code via}, normally the leader. It throws {@link IOException} if the request was
 * refused or its outcome is unknown.
 */
public interface Admin {
    /** Transfers leadership to a voter. */
    void transferLeadership(InetSocketAddress via, String target) throws IOException;

    /** Makes the node at {@code via} take a snapshot. */
    void snapshot(InetSocketAddress via) throws IOException;

    /** Removes a member. */
    void remove(InetSocketAddress via, String node) throws IOException;

    /** Adds a running node as a voter. All nodes know its address from {@link NodeConfig#peers}. */
    void add(InetSocketAddress via, String node) throws IOException;

    /** Readmits a running voter that has lost its data. */
    void replace(InetSocketAddress via, String node) throws IOException;

    /** Returns the committed voters, or throws if a membership change is in progress. */
    Set<String> voters(InetSocketAddress via) throws IOException;
}
