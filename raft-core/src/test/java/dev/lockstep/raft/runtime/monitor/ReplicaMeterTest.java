package dev.lockstep.raft.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Sampling of the time until a follower acknowledges an append. */
class ReplicaMeterTest implements Clock, RaftMetrics {
    private static final ReplicaId A = ReplicaId.of(new NodeId("a"), 1, 1);
    private static final ReplicaId B = ReplicaId.of(new NodeId("b"), 1, 2);

    private final ReplicaMeter meter = new ReplicaMeter(new GroupId("g"), this, this);
    private final List<String> measured = new ArrayList<>();
    private long nowNanos;

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long wallMillis() {
        return 0;
    }

    @Override
    public void acknowledged(GroupId group, NodeId peer, long nanos) {
        measured.add(peer + " " + nanos);
    }

    @Override
    public void entriesCommitted(GroupId group, long entries) {
        measured.add(entries + " committed");
    }

    @Test
    void countsOnlyTheCommitsOfEntriesThatItAppendedAsLeader() {
        meter.drained(0, 50, 0);
        meter.roleChanged(true, 100);
        meter.drained(0, 100, 0);
        meter.drained(0, 107, 0);
        meter.drained(0, 109, 0);
        meter.roleChanged(false, 109);
        meter.drained(0, 120, 0);

        assertThat(measured).containsExactly("7 committed", "2 committed");
    }

    private void send(ReplicaId to, long index, long atNanos) {
        nowNanos = atNanos;
        Entry entry = new Entry(1, index, EntryKind.COMMAND, 0, Payload.EMPTY);
        meter.sent(to, new AppendEntries(1, new LogPosition(1, index - 1), List.of(entry), 0));
    }

    private void accept(ReplicaId from, long index, long atNanos) {
        nowNanos = atNanos;
        meter.received(from, new AppendAccepted(1, index));
    }

    @Test
    void samplesOneAppendPerFollowerAtATime() {
        send(A, 5, 10);
        send(B, 5, 11);
        send(A, 6, 12);
        accept(A, 4, 13);
        accept(A, 5, 20);
        accept(A, 6, 21);
        send(A, 7, 30);
        accept(A, 7, 33);
        accept(B, 7, 40);

        assertThat(measured).containsExactly("a 10", "a 3", "b 29");
    }

    @Test
    void dropsSamplesAfterADisconnectionOrAChangeOfRole() {
        send(A, 5, 10);
        send(B, 5, 10);
        meter.disconnected(A.node());
        accept(A, 5, 20);
        accept(B, 5, 20);
        send(B, 6, 30);
        meter.roleChanged(false, 6);
        accept(B, 6, 40);

        assertThat(measured).containsExactly("b 10");
    }

    @Test
    void newReplicaOnANodeReplacesTheSampleOfTheFormerOne() {
        ReplicaId next = ReplicaId.of(A.node(), 1, 3);
        send(A, 5, 10);
        send(next, 5, 20);
        accept(A, 5, 21);
        accept(next, 5, 22);

        assertThat(measured).containsExactly("a 2");
    }
}
