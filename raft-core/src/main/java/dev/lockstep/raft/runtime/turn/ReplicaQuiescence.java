package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.liveness.HostFailureDetector;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import org.jspecify.annotations.Nullable;

/**
 * Registers a quiescent replica with the {@link HostFailureDetector}, and replays missed connection
 * events when it wakes.
 *
 * <p>A connection event reaches a quiescent leader at once only if it loses its quorum, or if a
 * peer that was disconnected when the group became quiescent returns.
 *
 * <p>Confined to the core loop unless noted.
 */
public final class ReplicaQuiescence implements HostFailureDetector.QuiescentFollower {
    private final GroupId group;
    private final CoreDriver driver;
    private final RaftCore core;
    private final CoreLoop loop;
    private final StatusPublisher publisher;
    private final Connections connections;

    private boolean quiescent;
    private long awakeNanos = Long.MIN_VALUE;

    /** Null unless the replica is a quiescent follower. */
    private HostFailureDetector.@Nullable Registration registration;

    /** The connection event counter when the replica became quiescent. */
    private int connectionVersion;

    /** Receives the connection events that reach a replica, at once or when it wakes. */
    public interface Connections {
        void changed(NodeId peer, boolean connected);
    }

    ReplicaQuiescence(
            GroupId group,
            CoreDriver driver,
            CoreLoop loop,
            StatusPublisher publisher,
            Connections connections) {
        this.group = group;
        this.driver = driver;
        this.core = driver.core();
        this.loop = loop;
        this.connections = connections;
        this.publisher = publisher;
    }

    @Override
    public long key() {
        return group.key();
    }

    /** Checks after each step whether the core has entered or left quiescence. */
    public void update() {
        if (core.isQuiescent() != quiescent) {
            quiescent = !quiescent;
            awakeNanos = quiescent ? Long.MAX_VALUE : driver.nowNanos();
            publisher.quiescenceChanged(quiescent);
            if (quiescent) {
                connectionVersion = loop.peers().version();
                register();
                core.controls()
                        .freeMemory(); // all entries are durable and unlikely to be read soon
            } else {
                unregister();
                replayConnections();
            }
        } else if (quiescent && !isRegisteredWith(leaderHost())) {
            // A new leader, whose earlier messages were all lost, has quiesced this replica.
            unregister();
            register();
        }
    }

    /** Returns when the replica last woke, or {@code Long.MAX_VALUE} while it is quiescent. */
    public long awakeNanos() {
        return awakeNanos;
    }

    /** Returns the leader's node, or null if it is this replica or unknown. */
    private @Nullable NodeId leaderHost() {
        ReplicaId leading = core.leader();
        return leading == null || leading.equals(core.self()) ? null : leading.node();
    }

    private boolean isRegisteredWith(@Nullable NodeId leader) {
        return registration == null
                ? leader == null
                : registration.leader().equals(leader) && registration.term() == core.term();
    }

    private void register() {
        NodeId leader = leaderHost();
        if (leader != null) {
            registration = loop.failureDetector().register(this, leader, core.term());
        }
    }

    private void replayConnections() {
        if (connectionVersion != loop.peers().version()) {
            loop.peers().states().forEach(connections::changed);
        }
    }

    void unregister() {
        if (registration != null) {
            loop.failureDetector().unregister(registration);
            registration = null;
        }
    }

    // ---- failure detection ----

    /** Reports that the leader's host is suspected. Thread-safe. */
    @Override
    public void suspects(NodeId leaderHost) {
        driver.post(new Event.Suspected(leaderHost));
    }

    /** Reports a suspected leader, if the replica is still in the given term. */
    public void suspects(NodeId leaderHost, long term) {
        if (core.term() == term) {
            driver.step(new Event.Suspected(leaderHost));
        }
    }

    /**
     * Applies a pending suspicion early, so that the replica does not deny a vote for a failed
     * leader.
     */
    public void applyPendingSuspicion() {
        if (registration != null && loop.failureDetector().isSuspected(registration.leader())) {
            driver.step(new Event.Suspected(registration.leader()));
        }
    }

    // ---- connections ----

    /**
     * Returns whether a connection event must be delivered now. A quiescent leader needs it if it
     * quiesced without that peer, or has lost its quorum. Any replica needs it if the peer may have
     * another history.
     */
    public boolean needsEvent(NodeId peer, boolean connected) {
        return !quiescent
                || (connected
                        ? core.isQuiescentWithout(peer) || core.queriesOnConnect(peer)
                        : !core.reachesQuorum(this::isConnected));
    }

    private boolean isConnected(NodeId peer) {
        return loop.peers().states().getOrDefault(peer, true);
    }

    /** Delivers a connection event, or defers it if the replica has become quiescent meanwhile. */
    public void connectionChanged(NodeId peer, boolean connected) {
        if (!needsEvent(peer, connected)) {
            connectionVersion = loop.peers().version() - 1;
        } else if (quiescent && !connected) {
            // The current states include the events that the replica missed.
            loop.peers().states().forEach(connections::changed);
        } else {
            connections.changed(peer, connected);
        }
    }
}
