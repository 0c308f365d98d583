package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.ReplyMemory;
import dev.lockstep.examples.kv.protocol.RequestMemory;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The state shared by all connections of a server. Thread-safe. */
public final class ServerContext {
    private final RaftGroup group;
    private final KvStore store;
    private final Clock clock;
    private volatile int port;
    private final long startedNanos;
    private long nextTlsLogNanos;
    private final AtomicInteger clients = new AtomicInteger();
    private final AtomicLong connections = new AtomicLong();
    private final AtomicLong commands = new AtomicLong();
    private final RequestMemory requests;
    private final ReplyMemory replies;
    private final ClientSettings settings;
    private final NotificationOption notificationOption;

    public ServerContext(
            RaftGroup group,
            KvStore store,
            Clock clock,
            RequestMemory requests,
            ReplyMemory replies) {
        this(group, store, clock, requests, replies, ClientSettings.DEFAULTS);
    }

    public ServerContext(
            RaftGroup group,
            KvStore store,
            Clock clock,
            RequestMemory requests,
            ReplyMemory replies,
            ClientSettings settings) {
        this.settings = settings;
        this.notificationOption = new NotificationOption(group, settings.notifications());
        this.requests = requests;
        this.replies = replies;
        this.group = group;
        this.store = store;
        this.clock = clock;
        this.startedNanos = clock.nanoTime();
        this.nextTlsLogNanos = startedNanos;
    }

    /** Returns true at most once a minute, so that health checkers cannot flood the log. */
    public synchronized boolean mayLogTlsFailure() {
        long nowNanos = clock.nanoTime();
        if (nowNanos - nextTlsLogNanos < 0) {
            return false;
        }
        nextTlsLogNanos = nowNanos + TimeUnit.MINUTES.toNanos(1);
        return true;
    }

    public RaftGroup group() {
        return group;
    }

    public KvStore store() {
        return store;
    }

    public Clock clock() {
        return clock;
    }

    public void setPort(int chosen) {
        port = chosen;
    }

    /** Returns the listen port, or 0 until it is bound. */
    int port() {
        return port;
    }

    long uptimeSeconds() {
        return (clock.nanoTime() - startedNanos) / 1_000_000_000L;
    }

    /** Returns the counter of currently connected clients. */
    public AtomicInteger clients() {
        return clients;
    }

    /** Returns the counter of connections accepted since startup. */
    public AtomicLong connections() {
        return connections;
    }

    /** Returns the counter of commands processed since startup. */
    public AtomicLong commands() {
        return commands;
    }

    public RequestMemory requests() {
        return requests;
    }

    public ReplyMemory replies() {
        return replies;
    }

    public ClientSettings settings() {
        return settings;
    }

    public NotificationOption notificationOption() {
        return notificationOption;
    }
}
