package dev.lockstep.raft.runtime.liveness;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.LinkDelay;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the links on which bulk data delays other messages. The result is cached briefly, because
 * thousands of groups ask at each heartbeat.
 *
 * <p>A slow link postpones these timeouts:
 *
 * <ul>
 *   <li>the election timer, and granting a pre-vote, while the leader's host has just delivered
 *       only bulk data for half an election timeout;
 *   <li>check quorum, while the link's delay explains more than half of a follower's silence;
 *   <li>the retransmission of an append or a forwarded command, while the message may still be
 *       queued or in flight;
 *   <li>the suspicion of a quiescent leader's host, while flowing bytes delay its responses by an
 *       election timeout or more.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class LinkMonitor {
    private static final int SAMPLES_PER_TIMEOUT = 100;

    /**
     * A link is slow from this fraction of the election timeout, well before it causes elections.
     */
    private static final int SLOW_LINK_DIVISOR = 4;

    private record Sample(long takenNanos, List<Event.SlowLink> links) {}

    private volatile long electionTimeoutNanos;
    private volatile Function<NodeId, LinkDelay> delays = peer -> LinkDelay.NONE;
    private volatile @Nullable Sample latest;

    public LinkMonitor(long electionTimeoutNanos) {
        this.electionTimeoutNanos = electionTimeoutNanos;
    }

    /** Sets the transport's measurements. */
    public void measureWith(Function<NodeId, LinkDelay> source) {
        delays = source;
    }

    /** Returns the links with a delay of at least a quarter of the election timeout. */
    public List<Event.SlowLink> slowLinks(Collection<NodeId> peers, long nowNanos) {
        Sample sample = latest;
        if (sample != null
                && nowNanos - sample.takenNanos < electionTimeoutNanos / SAMPLES_PER_TIMEOUT) {
            return sample.links;
        }
        List<Event.SlowLink> links = new ArrayList<>();
        for (NodeId peer : peers) {
            LinkDelay delay = delays.apply(peer);
            if (Math.max(delay.roundTripNanos(), delay.logBacklogNanos())
                    >= electionTimeoutNanos / SLOW_LINK_DIVISOR) {
                links.add(
                        new Event.SlowLink(
                                peer,
                                delay.inboundNanos(),
                                delay.roundTripNanos(),
                                delay.logBacklogNanos()));
            }
        }
        latest = new Sample(nowNanos, links);
        return links;
    }

    /** Returns whether flowing bytes delay the peer's responses by an election timeout or more. */
    public boolean delaysResponses(NodeId peer) {
        return delays.apply(peer).roundTripNanos() >= electionTimeoutNanos;
    }

    public void electionTimeout(long nanos) {
        electionTimeoutNanos = nanos;
    }
}
