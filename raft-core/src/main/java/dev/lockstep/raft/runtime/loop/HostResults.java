package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The accounts of the results that wait inside a host. They span all groups, so that a slow
 * receiver gets one share however many groups it uses. Thread-safe.
 */
public final class HostResults {
    private final MemoryBudget budget;
    private final ResultAccount local;
    private final Map<NodeId, ResultAccount> peers = new ConcurrentHashMap<>();

    public HostResults(MemoryBudget budget) {
        this.budget = budget;
        this.local = new ResultAccount(budget);
    }

    /** Returns the account of the results that wait for a thread to complete their futures. */
    public ResultAccount local() {
        return local;
    }

    /** Returns the account of the results of the commands that a peer has forwarded. */
    public ResultAccount of(NodeId peer) {
        ResultAccount known = peers.get(peer);
        return known != null
                ? known
                : peers.computeIfAbsent(peer, node -> new ResultAccount(budget));
    }
}
