package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.message.RequestLogTime;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.PeerDelays;
import dev.lockstep.raft.runtime.monitor.ReplicaMeter;
import dev.lockstep.raft.runtime.snapshot.ReplicaSnapshots;
import dev.lockstep.raft.runtime.snapshot.Uploads;
import dev.lockstep.raft.runtime.time.LogClockSync;
import dev.lockstep.raft.spi.Envelope;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Receives and sends one replica's messages. Confined to the core loop. */
final class ReplicaMessages {
    private static final Logger LOG = Loggers.of(ReplicaMessages.class);

    private final Replica replica;
    private final RaftCore core;
    private final CoreLoop loop;
    private final ReplicaRequests requests;
    private final ReplicaSnapshots snapshots;
    private final LogClockSync logTime;
    private final AppendThrottle throttle;
    private final @Nullable ReplicaMeter meter;

    /** Appends that the transport has rejected since the last drain, or null if none. */
    private @Nullable List<Event.Unsent> unsent;

    /** Allocated on use, to keep idle groups small. */
    private @Nullable Uploads uploads;

    // The number of heartbeats that wait for the group's turn, and the latest of them.
    private int queuedHeartbeats;
    private long newestTerm;
    private long newestRound;

    ReplicaMessages(
            Replica replica,
            RaftCore core,
            CoreLoop loop,
            ReplicaRequests requests,
            ReplicaSnapshots snapshots,
            LogClockSync logTime,
            AppendThrottle throttle,
            @Nullable ReplicaMeter meter) {
        this.replica = replica;
        this.core = core;
        this.loop = loop;
        this.requests = requests;
        this.snapshots = snapshots;
        this.logTime = logTime;
        this.throttle = throttle;
        this.meter = meter;
    }

    // ---- receiving ----

    /** Records a heartbeat that awaits the group's turn. */
    void queued(Heartbeat heartbeat) {
        queuedHeartbeats++;
        newestTerm = heartbeat.term();
        newestRound = heartbeat.round();
    }

    /**
     * Returns whether a later heartbeat of the same leader is queued. Skipping the earlier ones
     * keeps a loop that lags from having more to do in each batch than in the one before.
     */
    private boolean isSuperseded(Heartbeat heartbeat) {
        return --queuedHeartbeats > 0
                && loop.replicas().areMany()
                && newestTerm == heartbeat.term()
                && newestRound >= heartbeat.round();
    }

    void receive(ReplicaId from, Message message) {
        if (message instanceof Heartbeat heartbeat && isSuperseded(heartbeat)) {
            return;
        }
        replica.quiescence().applyPendingSuspicion();
        if (message instanceof ForwardProposal forward) {
            if (!requests.intercept(from, forward)) {
                deliver(from, message);
            }
        } else if (message instanceof ProposalReply reply) {
            requests.onReply(from, reply);
        } else if (message instanceof RequestChange request) {
            replica.admin().onRequestChange(from, request);
        } else if (message instanceof CountCopies count) {
            replica.admin().onCountCopies(from, count);
        } else if (message instanceof RequestLogTime request) {
            if (!replica.isStopped()) {
                logTime.onRequest(from, request);
            }
        } else if (message instanceof LogTimeReply reply) {
            long now = loop.clock().nanoTime();
            delays().responded(from.node(), reply.sentNanos(), now, timeoutNanos());
            logTime.onReply(from, reply);
        } else if (message instanceof AppendEntries append && throttle.drops(from, append)) {
            replica.turn().schedule();
        } else if (message instanceof EntryCopy copy && !replica.loader().isCopy(copy.entry())) {
            replica.log()
                    .warn(
                            LOG,
                            "{} sent {} a copy of entry {} of group {} that does not "
                                    + "match the local log; ignoring it",
                            from,
                            core.self(),
                            copy.entry().position(),
                            replica.handle().group());
        } else {
            deliver(from, message);
        }
    }

    /** Passes a message to the core. Snapshot chunks are decompressed on the way. */
    private void deliver(ReplicaId from, Message message) {
        if (meter != null) {
            meter.received(from, message);
        }
        if (message instanceof SnapshotChunk chunk) {
            snapshots.inflater().received(from, chunk);
        } else if (message instanceof CompressedChunk chunk) {
            snapshots.inflater().received(from, chunk);
        } else {
            replica.step(new Event.Received(from, message));
        }
        if (message instanceof FoundingState state) {
            replica.admin().onFoundingState(from.node(), state);
        }
    }

    // ---- sending ----

    /** Probes the peers that are due. The response to a request for log time echoes its clock. */
    void probePeers(long now) {
        if (!loop.replicas().areMany() || replica.isStopped() || core.isQuiescent()) {
            return;
        }
        Configuration configuration = replica.handle().view().configuration();
        if (configuration == null) {
            core.foundingState().initialNodes().forEach(node -> probe(node, now));
        } else {
            List<ReplicaId> voters = configuration.membership().voters();
            for (int i = 0; i < voters.size(); i++) {
                probe(voters.get(i).node(), now);
            }
        }
    }

    private void probe(NodeId node, long now) {
        if (!node.equals(core.self().node()) && delays().startProbe(node, now, timeoutNanos())) {
            sendSoon(Outbox.anyOn(node), new RequestLogTime(now));
        }
    }

    private PeerDelays delays() {
        return loop.replicas().delays();
    }

    private long timeoutNanos() {
        return replica.options().electionTimeout().toNanos();
    }

    /** Sends messages that waited for a sync, unless the replica has stopped. */
    void sendDurable(List<Effect.Send> released) {
        if (replica.isStopped()) {
            return;
        }
        for (int i = 0; i < released.size(); i++) {
            send(released.get(i));
        }
    }

    void send(Effect.Send effect) {
        if (effect.message() instanceof FetchSnapshot request) {
            if (snapshots.download().mayRequest(effect.to().node())) {
                send(
                        effect.to(),
                        replica.options().snapshotCompression()
                                ? snapshots.inflater().acceptCompressed(request)
                                : request);
            }
            return;
        }
        logTime.beforeSending(effect.to(), effect.message());
        if (!send(effect.to(), effect.message())
                && effect.message() instanceof AppendEntries append) {
            unsent = unsent == null ? new ArrayList<>() : unsent;
            unsent.add(new Event.Unsent(effect.to(), append));
        }
    }

    boolean send(ReplicaId to, Message message) {
        boolean sent = loop.send(to.node(), new Envelope(replica.key(), core.self(), message));
        if (sent && meter != null) {
            meter.sent(to, message);
        }
        return sent;
    }

    boolean sendSoon(ReplicaId to, Message message) {
        replica.turn().schedule(); // so that the network is flushed
        return send(to, message);
    }

    void sendChunk(ReplicaId to, SnapshotChunk chunk, Message encoded) {
        if (!replica.isStopped()) {
            if (uploads == null) {
                uploads = new Uploads(core.self().node(), replica.options().electionTimeout());
            }
            if (send(to, encoded)) {
                uploads.sent(to.node(), chunk, loop.clock().nanoTime());
            }
            replica.turn().schedule(); // so that the network is flushed
        }
    }

    /** Returns the snapshots that this replica is sending or receiving. */
    List<SnapshotTransfer> snapshotTransfers(List<PeerProgress> peers) {
        List<SnapshotTransfer> transfers = new ArrayList<>();
        if (uploads != null) {
            transfers.addAll(uploads.active(peers, loop.clock().nanoTime()));
        }
        SnapshotTransfer download = core.snapshotDownload();
        if (download != null) {
            transfers.add(download);
        }
        return transfers;
    }

    /** Has the core resend rejected appends, and asks for dropped ones if they fit now. */
    void resumeAppends() {
        List<Event.Unsent> rejected = unsent;
        if (rejected != null) {
            unsent = null;
            rejected.forEach(replica::step);
        }
        if (throttle.isWaiting()) {
            throttle.resume(replica::step);
        }
    }

    /** Returns whether appends were dropped for lack of memory, and are still missing. */
    boolean isThrottling() {
        return throttle.isWaiting();
    }
}
