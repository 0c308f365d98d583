package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures a leader's replication latency outside the core, sampling one append per follower and
 * one proposal at a time. Confined to the core loop.
 */
public final class ReplicaMeter {
    private final GroupId group;
    private final Clock clock;
    private final RaftMetrics metrics;

    /** The sampled unacknowledged append for each follower. */
    private final Map<NodeId, Sample> sent = new TreeMap<>();

    private long seenIndex;
    private long admittedIndex;
    private long admittedNanos;

    private record Sample(ReplicaId to, long index, long nanos) {}

    public ReplicaMeter(GroupId group, Clock clock, RaftMetrics metrics) {
        this.group = group;
        this.clock = clock;
        this.metrics = metrics;
    }

    public void sent(ReplicaId to, Message message) {
        if (message instanceof AppendEntries append && !append.entries().isEmpty()) {
            List<Entry> entries = append.entries();
            if (!sent.containsKey(to.node())) {
                long last = entries.get(entries.size() - 1).index();
                sent.put(to.node(), new Sample(to, last, clock.nanoTime()));
            }
            long bytes = 0;
            for (int i = 0; i < entries.size(); i++) {
                bytes += entries.get(i).weightBytes();
            }
            metrics.entriesSent(group, to.node(), entries.size(), bytes);
        } else if (message instanceof SnapshotChunk chunk && chunk.bytes().size() > 0) {
            metrics.snapshotSent(group, to.node(), chunk.bytes().size());
        } else if (message instanceof CompressedChunk chunk) {
            metrics.snapshotSent(group, to.node(), chunk.deflated().size());
        }
    }

    public void received(ReplicaId from, Message message) {
        if (message instanceof AppendAccepted accepted) {
            Sample sample = sent.get(from.node());
            if (sample != null && sample.to().equals(from) && sample.index() <= accepted.match()) {
                sent.remove(from.node());
                metrics.acknowledged(group, from.node(), clock.nanoTime() - sample.nanos());
            }
        }
    }

    /** Drops the peer's sample, which would otherwise measure the outage. */
    public void disconnected(NodeId peer) {
        sent.remove(peer);
    }

    /**
     * Completes the proposal sample if it is committed, and starts the next. Called after each
     * drain.
     *
     * @param proposalIndex the index of the newest uncommitted proposal, or 0
     */
    public void drained(long proposalIndex, long commitIndex, long nowNanos) {
        if (admittedIndex != 0 && admittedIndex <= commitIndex) {
            admittedIndex = 0;
            metrics.committed(group, nowNanos - admittedNanos);
        }
        if (admittedIndex == 0 && proposalIndex > seenIndex) {
            admittedIndex = proposalIndex;
            admittedNanos = nowNanos;
        }
        seenIndex = proposalIndex;
    }

    /** Drops all samples, which are valid only within one leadership. */
    public void roleChanged() {
        sent.clear();
        admittedIndex = 0;
    }
}
