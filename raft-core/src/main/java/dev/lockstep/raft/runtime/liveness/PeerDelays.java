package dev.lockstep.raft.runtime.liveness;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.quorum.Quorum;
import dev.lockstep.raft.runtime.logging.Loggers;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Measures how long each peer takes to respond to some core loops, including the queues at both
 * ends, and derives the factor by which a replica stretches its timeouts. With fixed timeouts,
 * overloaded hosts abandon elections and leaders whose responses are still queued, which adds more
 * load.
 *
 * <p>Only a response that arrives late counts. Silence does not, so a dead or partitioned peer is
 * detected as fast as before. Thread-safe.
 *
 * <p>A follower uses its leader's response time, and the other roles use that of the fastest
 * quorum. Heartbeats slow down to no fewer than two per election timeout, and a queued one is
 * skipped if a later one has arrived. A stretch ends after a few prompt responses or a disconnect,
 * or expires.
 *
 * <p>Late responses come in bursts, so they lower the estimate by time and not by number. A prompt
 * one halves it. After a pause or a stalled link, the late responses all arrive before the prompt
 * ones. On a starved host, an idle loop responds promptly while other loops still hold earlier
 * probes, so prompt responses do not count while they overtake late ones. Nor do they between
 * repeated delays of most peers, when no other leader would do better. {@code
 * StretchedTimeoutsTest} has the situations that any change of this rule must pass.
 *
 * <p>The factor applies to election timers, check quorum and bootstrap retries, but never to
 * leases.
 *
 * <p>{@code ElectionStormTest} asserts that queued responses cause no elections.
 */
public final class PeerDelays {
    private static final Logger LOG = Loggers.of(PeerDelays.class);

    private static final int PROBES_PER_TIMEOUT = 4;
    private static final int MAX_SLOWDOWN = 60;

    /** A stretched election timeout lasts about this many round trips. */
    private static final int ROUND_TRIPS = 3;

    private static final long WARNING_INTERVAL_NANOS = 60_000_000_000L;

    /** A slowdown ends after this many stretched timeouts, so that a dead peer does not keep it. */
    private static final long EXPIRY_TIMEOUTS = 2;

    /** The estimate falls by this fraction of the elapsed time, so that it outlasts a burst. */
    private static final int DECAY_DIVISOR = 4;

    private static final class Peer {
        final long sinceNanos;
        long nextProbeNanos;
        long nextWarningNanos;
        long delayNanos;
        long sampledNanos;

        int slowdown = 1;

        /** When the peer counts as silent and its slowdown ends, unless it responds again. */
        long expiresNanos = Long.MAX_VALUE;

        boolean isPrompt;

        /** When the latest run of prompt responses began. */
        long promptSinceNanos;

        /** When a late response last showed that such a run had only overtaken it. */
        long overtakenNanos;

        long lastLateNanos;

        /** Whether the latest burst of late responses followed soon after another. */
        boolean isOftenLate;

        /** Whether several bursts have arrived since the last prompt response. */
        boolean staysLate;

        Peer(long nowNanos) {
            sinceNanos = nowNanos;
            promptSinceNanos = nowNanos;
            overtakenNanos = nowNanos;
            lastLateNanos = nowNanos;
            nextProbeNanos = nowNanos;
            nextWarningNanos = nowNanos;
        }

        void classify(long sentNanos, long nowNanos, long timeoutNanos) {
            long intervalNanos = timeoutNanos / PROBES_PER_TIMEOUT;
            boolean wasPrompt = isPrompt;
            isPrompt = nowNanos - sentNanos < intervalNanos;
            staysLate =
                    !isPrompt
                            && !wasPrompt
                            && (staysLate || nowNanos - lastLateNanos >= intervalNanos);
            if (isPrompt && !wasPrompt) {
                promptSinceNanos = nowNanos;
            } else if (!isPrompt) {
                if (sentNanos < promptSinceNanos && nowNanos - promptSinceNanos >= intervalNanos) {
                    overtakenNanos = nowNanos;
                }
                if (nowNanos - lastLateNanos >= intervalNanos) {
                    isOftenLate = sentNanos - lastLateNanos < EXPIRY_TIMEOUTS * timeoutNanos;
                }
                lastLateNanos = nowNanos;
            }
        }
    }

    private final Map<NodeId, Boolean> connections;
    private final Map<NodeId, Peer> peers = new HashMap<>();

    /** When the last slowdown of any peer ends. */
    private volatile long expiresNanos = Long.MIN_VALUE;

    /**
     * Creates an instance without measurements.
     *
     * @param connections a live view of whether each peer is connected
     */
    public PeerDelays(Map<NodeId, Boolean> connections) {
        this.connections = connections;
    }

    /** Returns whether the caller must now send a probe to the peer. */
    public synchronized boolean startProbe(NodeId node, long nowNanos, long timeoutNanos) {
        Peer peer = peers.get(node);
        if (peer == null && isConnected(node)) {
            peer = new Peer(nowNanos);
            peers.put(node, peer);
        }
        if (peer == null || nowNanos < peer.nextProbeNanos) {
            return false;
        }
        peer.nextProbeNanos = nowNanos + timeoutNanos / PROBES_PER_TIMEOUT;
        return true;
    }

    /** Records the response to a request that was sent at the given time. */
    public synchronized void responded(
            NodeId node, long sentNanos, long nowNanos, long timeoutNanos) {
        Peer peer = peers.get(node);
        if (peer == null || sentNanos < peer.sinceNanos || sentNanos > nowNanos) {
            return;
        }
        long sample = nowNanos - sentNanos;
        peer.classify(sentNanos, nowNanos, timeoutNanos);
        long doubtedNanos =
                peer.isOftenLate && 2 * countSlow(nowNanos) > peers.size()
                        ? peer.lastLateNanos
                        : peer.overtakenNanos;
        boolean hasRecovered =
                peer.isPrompt && nowNanos - doubtedNanos > Math.min(peer.delayNanos, timeoutNanos);
        peer.delayNanos =
                Math.max(sample, hasRecovered ? peer.delayNanos / 2 : decayed(peer, nowNanos));
        peer.sampledNanos = nowNanos;
        peer.slowdown =
                peer.delayNanos < timeoutNanos / 2
                        ? 1
                        : (int)
                                Math.min(
                                        MAX_SLOWDOWN,
                                        ROUND_TRIPS * peer.delayNanos / timeoutNanos + 1);
        peer.expiresNanos = nowNanos + EXPIRY_TIMEOUTS * peer.slowdown * timeoutNanos;
        if (peer.slowdown == 1) {
            return;
        }
        expiresNanos = Math.max(expiresNanos, peer.expiresNanos);
        if (sample >= timeoutNanos && nowNanos >= peer.nextWarningNanos) {
            peer.nextWarningNanos = nowNanos + WARNING_INTERVAL_NANOS;
            LOG.warn(
                    "A response from {} took {} ms, and the election timeout is {} ms. That host or"
                            + " this one is short of CPU or was paused, or the network is"
                            + " congested. Data is safe, but timeouts are stretched {} times until"
                            + " responses are prompt, so failover is slower. Check CPU limits and"
                            + " garbage collection, or let idle groups quiesce with sleep-after",
                    node,
                    sample / 1_000_000,
                    timeoutNanos / 1_000_000,
                    peer.slowdown);
        }
    }

    /**
     * Returns when a replica with stretched timeouts and no leader should wake. It does not while a
     * peer stays late, because that would add load to starved hosts.
     */
    public synchronized long nextPollNanos(long nowNanos, long timeoutNanos) {
        return peers.values().stream().anyMatch(peer -> peer.staysLate)
                ? Long.MAX_VALUE
                : nowNanos + timeoutNanos / PROBES_PER_TIMEOUT;
    }

    private long countSlow(long nowNanos) {
        return peers.keySet().stream().filter(node -> slowdown(node, nowNanos) > 1).count();
    }

    private static long decayed(Peer peer, long nowNanos) {
        return peer.delayNanos - (nowNanos - peer.sampledNanos) / DECAY_DIVISOR;
    }

    /** Discards a peer's measurements, because its connection has ended or is new. */
    public synchronized void forget(NodeId node) {
        peers.remove(node);
    }

    /**
     * Returns the slowdown of the peers that a replica waits for: its leader, all initial voters
     * during bootstrap, or else the fastest quorum that responds.
     */
    public int slowdown(CoreStatus core, @Nullable Configuration configuration, long nowNanos) {
        if (nowNanos >= expiresNanos) {
            return 1;
        }
        ReplicaId leader = core.leader();
        if (leader != null && core.role() == Role.FOLLOWER) {
            return slowdown(leader.node(), nowNanos);
        }
        if (configuration == null || core.role() == Role.FOUNDING) {
            int slowest = 1;
            for (NodeId node : core.foundingState().initialNodes()) {
                slowest = Math.max(slowest, slowdown(node, nowNanos));
            }
            return slowest;
        }
        // Negated, because a quorum reaches the greatest value and the least is wanted.
        long quorum =
                -Quorum.reached(
                        configuration.membership(),
                        voter ->
                                voter.equals(core.self()) || isResponding(voter.node(), nowNanos)
                                        ? -slowdown(voter.node(), nowNanos)
                                        : -Long.MAX_VALUE);
        return quorum == Long.MAX_VALUE ? 1 : (int) quorum;
    }

    private synchronized int slowdown(NodeId node, long nowNanos) {
        Peer peer = peers.get(node);
        return peer == null || nowNanos >= peer.expiresNanos ? 1 : peer.slowdown;
    }

    /** A silent peer has no slowdown, but must not count as the fast member of a quorum. */
    private synchronized boolean isResponding(NodeId node, long nowNanos) {
        Peer peer = peers.get(node);
        return isConnected(node) && (peer == null || nowNanos < peer.expiresNanos);
    }

    private boolean isConnected(NodeId node) {
        return connections.getOrDefault(node, false);
    }
}
