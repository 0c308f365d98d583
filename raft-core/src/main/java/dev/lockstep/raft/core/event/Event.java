package dev.lockstep.raft.core.event;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.model.WrittenLog;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An input to the core. */
public sealed interface Event {
    /** Time has passed, and the core's deadline may have been reached. */
    record Wake() implements Event {
        public static final Wake INSTANCE = new Wake();
    }

    /** All leaders on this host send their heartbeats now, even if not yet due. */
    record HeartbeatDue() implements Event {
        public static final HeartbeatDue INSTANCE = new HeartbeatDue();
    }

    /**
     * The process was paused, for example by garbage collection. Messages may still be unread, so
     * the silence of peers means nothing yet.
     */
    record ProcessPaused() implements Event {}

    /**
     * A message arrived. The transport identifies the sender's node; the sender states its
     * incarnation.
     */
    record Received(ReplicaId from, Message message) implements Event {}

    /**
     * The transport refused an append because the host is disconnected or its queue is full. The
     * follower will reject the appends sent after it.
     */
    record Unsent(ReplicaId to, AppendEntries append) implements Event {}

    /** A connection to the host was established. */
    record Connected(NodeId peer) implements Event {}

    /** The connection to the host broke unexpectedly. */
    record Disconnected(NodeId peer) implements Event {}

    /** A reconnect found the host's port closed, so its process has probably exited. */
    record NotListening(NodeId peer) implements Event {}

    /**
     * An operator has cleared the fault of a host's directory, which may lack entries that it
     * acknowledged. The host may be this one.
     */
    record DirectoryCleared(NodeId host) implements Event {}

    /**
     * Reports the voters of the groups that this host serves, to a replica that awaits bootstrap.
     *
     * @param voters sorted; empty if the host has no other group
     */
    record ClusterVoters(List<NodeId> voters) implements Event {}

    /** This host has had another bootstrapped group, so it has not lost its directory. */
    record HostHasData() implements Event {}

    /**
     * The group has had no leader for another election timeout, although the host serves others.
     *
     * @param clusterVoters the voters of those groups
     * @param connected the connected hosts
     */
    record FindUnopened(List<NodeId> clusterVoters, List<NodeId> connected) implements Event {}

    /**
     * The host is silent, has restarted or reports that it does not lead this group. A quiescent
     * follower of that host wakes.
     */
    record Suspected(NodeId host) implements Event {}

    /**
     * Bulk data delays the messages between this host and a peer. This only postpones timeouts, and
     * fires none itself, so all slow links can be reported before a deadline is handled.
     *
     * @param inboundNanos how long nothing but bulk data has been arriving from the peer
     * @param roundTripNanos the delay of a heartbeat and its response together
     * @param logBacklogNanos the age of the oldest log traffic that has yet to reach the peer
     */
    record SlowLink(NodeId peer, long inboundNanos, long roundTripNanos, long logBacklogNanos)
            implements Event {}

    /** The options were changed at run time. Promises that were already made stay in force. */
    record OptionsChanged(RaftOptions options) implements Event {}

    /** The host has started or ended a drain. */
    record Draining(boolean on) implements Event {}

    /** This replica is about to close, and resigns if it leads. */
    record Resign() implements Event {}

    /** This full voter of a group with witnesses closes now, and will acknowledge nothing more. */
    record Closed() implements Event {}

    /** A leader is to ask the replicas to run their state hashers, unless it cannot append now. */
    record CompareStates() implements Event {}

    /**
     * A replica that has just opened waits for a comparison, which the leader is to start at once
     * unless it has started such a one after the index.
     *
     * @param mayOmitParts whether it may be of the kind without parts, if the schemes allow that
     */
    record CompareUrgently(long afterIndex, boolean mayOmitParts) implements Event {}

    /**
     * Makes a leader compare the learners whose promotion would wait, although none is requested.
     */
    record CompareLearners() implements Event {}

    /**
     * Starts a batch of proposals, and only supplies its time. The host then calls {@code
     * RaftCore.propose} for each of them, or forwards them.
     */
    record Proposing() implements Event {
        public static final Proposing INSTANCE = new Proposing();
    }

    /**
     * Clients request a read index. One id covers a batch of reads.
     *
     * @param byLease whether a leader with a lease may respond immediately
     */
    record Read(long id, boolean byLease) implements Event {
        /** Requests a read that a quorum must confirm. */
        public Read(long id) {
            this(id, false);
        }
    }

    /**
     * A client requests a leadership transfer.
     *
     * @param target the new leader, or null for the most up-to-date voter
     */
    record Transfer(long id, @Nullable NodeId target) implements Event {}

    /** A client requests a membership change, which only a leader accepts. */
    record ChangeMembership(long id, MembershipChange change) implements Event {}

    /** The persist that carried this token, and all before it, are durable. */
    record Persisted(PersistToken token) implements Event {}

    /** The response to {@link Effect.Load}: consecutive stored entries starting at {@code from}. */
    record Loaded(long from, List<Entry> entries) implements Event {}

    /**
     * The response to {@link Effect.Load} if the first entry is corrupt.
     *
     * @param at the entry's position when it was requested
     */
    record EntryCorrupt(LogPosition at, Fault why) implements Event {}

    /** The state machine has applied everything up to this index. */
    record Applied(long index) implements Event {}

    /** The state machine has not finished its batch, but is busy rather than stuck. */
    record Applying() implements Event {}

    /** A snapshot event occurred. */
    record Snapshots(SnapshotEvent news) implements Event {}

    /** The state machine applied a comparison entry and computed this hash. */
    record Hashed(StateHash hash) implements Event {}

    /**
     * This replica has another standing. Initially it is cleared.
     *
     * @param openedIndex the index at which it opened, or 0 if it needed no comparison
     */
    record StandingChanged(Standing standing, long openedIndex) implements Event {}

    /** The host's free-space status for the log changed. Initially there is enough. */
    record SpaceChanged(LogRoom space) implements Event {}

    /** A durable state machine's store has run out of space, or has space again. */
    record StoreFull(boolean isFull) implements Event {}

    /**
     * Storage refused a persist, and all emitted since, because the disk is full. Earlier persists
     * remain durable.
     *
     * @param log the part of this replica's log that storage accepted
     */
    record WriteRefused(WrittenLog log) implements Event {}

    /** The disk or state machine failed permanently. */
    record Failed(Fault fault) implements Event {}
}
