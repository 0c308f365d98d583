package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * One replica, as far as it sleeps: whom it trusts meanwhile, and what it has missed of
 * connections. In its loop only.
 */
final class Sleeper {
    private final Replica replica;
    private final RaftCore core;
    private final HostLoop host;
    private final Announcer announcer;

    private boolean asleep;

    /** In the host that leads it; null when it leads itself, or doesn't sleep. */
    private HostWatch.@Nullable Trust trust;

    /** What was known of connections when it fell asleep. */
    private int connectionNews;

    Sleeper(Replica replica, RaftCore core, HostLoop host, Announcer announcer) {
        this.replica = replica;
        this.core = core;
        this.host = host;
        this.announcer = announcer;
    }

    long key() {
        return replica.key();
    }

    /** After each step: the core may have fallen asleep, or have woken. */
    void look() {
        if (core.isAsleep() != asleep) {
            asleep = !asleep;
            announcer.sleeps(asleep);
            if (asleep) {
                connectionNews = host.replicas().connectionNews();
                beginTrust();
                core.freeMemory(); // its disk has it all, and nobody is about to ask
            } else {
                endTrust();
                catchUp();
            }
        } else if (asleep && !isTrustOf(leaderHost())) {
            // Put to sleep by a leader all of whose earlier messages were lost.
            endTrust();
            beginTrust();
        }
    }

    /** Null when it leads itself, or knows of no leader. */
    private @Nullable NodeId leaderHost() {
        ReplicaId leading = core.leader();
        return leading == null || leading.equals(core.self()) ? null : leading.node();
    }

    private boolean isTrustOf(@Nullable NodeId leader) {
        return trust == null
                ? leader == null
                : trust.leader().equals(leader) && trust.term() == core.term();
    }

    private void beginTrust() {
        NodeId leader = leaderHost();
        if (leader != null) {
            trust = host.watch().slept(this, leader, core.term());
        }
    }

    private void catchUp() {
        if (connectionNews != host.replicas().connectionNews()) {
            host.replicas().connections().forEach(replica::connection);
        }
    }

    void endTrust() {
        if (trust != null) {
            host.watch().woke(trust);
            trust = null;
        }
    }

    // ---- what the watch over hosts tells ----

    /** The host that it trusts is gone. Any thread may say so. */
    void suspects(NodeId leaderHost) {
        replica.turn().post(() -> replica.step(new Event.Suspected(leaderHost)));
    }

    /** The same, if it is still in that term. In its loop. */
    void suspects(NodeId leaderHost, long term) {
        if (core.term() == term) {
            replica.step(new Event.Suspected(leaderHost));
        }
    }

    /** Or it would refuse a vote for the sake of a leader that is gone. */
    void suspectWhomTheHostDoes() {
        if (trust != null && host.watch().isSuspected(trust.leader())) {
            replica.step(new Event.Suspected(trust.leader()));
        }
    }

    // ---- connections ----

    /**
     * Whether it is to hear of that connection now, and not when it wakes: a leader that has slept
     * without that host, or can't lead without it.
     */
    boolean hears(NodeId peer, boolean there) {
        return !asleep || (there ? core.sleepsWithout(peer) : !core.reachesQuorum(this::isThere));
    }

    private boolean isThere(NodeId peer) {
        return host.replicas().connections().getOrDefault(peer, true);
    }

    /** Who fell asleep since that was settled hears it when it wakes. */
    void connectionChanged(NodeId peer, boolean there) {
        if (!hears(peer, there)) {
            connectionNews = host.replicas().connectionNews() - 1;
        } else if (asleep && !there) {
            host.replicas()
                    .connections()
                    .forEach(replica::connection); // it has missed those before
        } else {
            replica.connection(peer, there);
        }
    }
}
