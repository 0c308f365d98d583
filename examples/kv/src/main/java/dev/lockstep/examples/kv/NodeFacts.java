package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The state shared by all connections of a server. Thread-safe.
 */
final class NodeFacts {
    private final RaftGroup group;
    private final KvStore store;
    private final Clock clock;
    private volatile int port;
    private final long startedNanos;
    private final AtomicInteger clients = new AtomicInteger();
    private final AtomicLong connections = new AtomicLong();
    private final AtomicLong commands = new AtomicLong();
    private final RequestMemory requests;
    private final ReplyMemory replies;

    NodeFacts(
            RaftGroup group,
            KvStore store,
            Clock clock,
            RequestMemory requests,
            ReplyMemory replies) {
        this.requests = requests;
        this.replies = replies;
        this.group = group;
        this.store = store;
        this.clock = clock;
        this.startedNanos = clock.nanoTime();
    }

    RaftGroup group() {
        return group;
    }

    KvStore store() {
        return store;
    }

    Clock clock() {
        return clock;
    }

    void listensOn(int chosen) {
        port = chosen;
    }

    /**
     * Returns the listen port, or 0 until it is bound.
     */
    int port() {
        return port;
    }

    long uptimeSeconds() {
        return (clock.nanoTime() - startedNanos) / 1_000_000_000L;
    }

    /**
     * Returns the counter of currently connected clients.
     */
    AtomicInteger clients() {
        return clients;
    }

    /**
     * Returns the counter of connections accepted since startup.
     */
    AtomicLong connections() {
        return connections;
    }

    /**
     * Returns the counter of commands processed since startup.
     */
    AtomicLong commands() {
        return commands;
    }

    RequestMemory requests() {
        return requests;
    }

    ReplyMemory replies() {
        return replies;
    }
}
