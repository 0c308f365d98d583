package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.ReplicaMeter;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.peer.PeerRequestFormat;
import dev.lockstep.raft.runtime.snapshot.ReplicaSnapshots;
import dev.lockstep.raft.runtime.time.LogClockSync;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.LeaderlessPeriod;
import dev.lockstep.raft.runtime.turn.ReplicaSender;
import dev.lockstep.raft.spi.Envelope;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Receives and sends one replica's messages. Confined to the core loop. */
final class ReplicaMessages {
    private static final Logger LOG = Loggers.of(ReplicaMessages.class);

    private final CoreDriver driver;
    private final CoreStatus core;
    private final GroupContext context;
    private final CoreLoop loop;
    private final ReplicaSender sender;
    private final ReplicaProposals proposals;
    private final ReplicaAdmin admin;
    private final PeerRequest.ReplicaHandler responder;
    private final EntryLoader loader;
    private final ReplicaSnapshots snapshots;
    private final LogClockSync logTime;
    private final AppendThrottle throttle;
    private final @Nullable ReplicaMeter meter;

    /** Appends that the transport has refused since the last drain, or null if none. */
    private @Nullable List<Event.Unsent> unsent;

    // The number of heartbeats that wait for the group's turn, and the latest of them.
    private int queuedHeartbeats;
    private long newestTerm;
    private long newestRound;

    ReplicaMessages(
            CoreDriver driver,
            GroupContext context,
            ReplicaSender sender,
            ReplicaProposals proposals,
            ReplicaAdmin admin,
            PeerRequest.ReplicaHandler responder,
            EntryLoader loader,
            ReplicaSnapshots snapshots,
            LogClockSync logTime,
            AppendThrottle throttle,
            @Nullable ReplicaMeter meter) {
        this.driver = driver;
        this.core = driver.core();
        this.context = context;
        this.loop = context.coreLoop();
        this.sender = sender;
        this.admin = admin;
        this.responder = responder;
        this.loader = loader;
        this.proposals = proposals;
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
                && loop.hasManyReplicas()
                && newestTerm == heartbeat.term()
                && newestRound >= heartbeat.round();
    }

    /** Handles one sender's forwarded proposals, which are one batch, or its replies. */
    void receive(List<Envelope> run) {
        Envelope first = run.get(0);
        if (first.message() instanceof ForwardProposal) {
            receive(first.from(), first.message());
            for (int i = 1; i < run.size(); i++) {
                onForward(first.from(), (ForwardProposal) run.get(i).message());
            }
        } else {
            run.forEach(each -> receive(each.from(), each.message()));
        }
    }

    private void onForward(ReplicaId from, ForwardProposal forward) {
        try {
            proposals.onForward(from, forward);
        } catch (Throwable e) {
            driver.haltOnBug(e);
        }
    }

    void receive(ReplicaId from, Message message) {
        if (message instanceof Heartbeat heartbeat && isSuperseded(heartbeat)) {
            return;
        }
        driver.quiescence().applyPendingSuspicion();
        proposals.heard(from, message);
        if (message instanceof ForwardProposal forward) {
            deliver(from, message);
            onForward(from, forward);
        } else if (message instanceof ProposalReply reply) {
            if (proposals.awaits(reply) || !admin.pending().deliver(from, reply.id(), reply)) {
                proposals.onReply(from, reply);
            }
        } else if (message instanceof AppendEntries append && throttle.drops(from, append)) {
            context.turn().schedule();
        } else if (message instanceof AppendEntries || message instanceof AppendAccepted) {
            deliver(from, message);
        } else if (!PeerRequestFormat.dispatch(
                from, driver.announced().leader(), message, responder)) {
            receiveOther(from, message);
        }
    }

    /** Handles the messages that are neither part of a write nor a request to the runtime. */
    private void receiveOther(ReplicaId from, Message message) {
        proposals.silence().noteFarewell(message, core.term());
        if (message instanceof LogTimeReply reply) {
            long now = loop.clock().nanoTime();
            long timeoutNanos = driver.options().electionTimeout().toNanos();
            loop.delays().responded(from.node(), reply.sentNanos(), now, timeoutNanos);

            logTime.onReply(from, reply);

        } else if (message instanceof EntryCopy copy && !loader.isCopy(copy.entry())) {
            String text =
                    "{} sent {} a copy of entry {} of group {} that does not match the local log;"
                            + " ignoring it";
            LogPosition entry = copy.entry().position();
            context.log().warn(LOG, text, from, core.self(), entry, context.group());
        } else {
            deliver(from, message);
        }
        LeaderlessPeriod leaderless = driver.announced().leaderless();
        if (leaderless != null) {
            leaderless.heard(from.node(), core.nowNanos());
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
            driver.step(new Event.Received(from, message));
        }
        if (message instanceof FoundingState state) {
            admin.peerList.received(from.node(), state);
            if (context.isManaged()) { // a manager can hear of a new replica before the leader
                admin.coordinator.announced(from);
            }
        }
    }

    // ---- sending ----

    /** Sends messages that waited for a sync, unless the replica has stopped. */
    void sendDurable(List<Effect.Send> released) {
        if (driver.isStopped()) {
            return;
        }
        for (int i = 0; i < released.size(); i++) {
            send(released.get(i));
        }
    }

    void send(Effect.Send effect) {
        if (effect.message() instanceof FetchSnapshot request) {
            if (snapshots.download().mayRequest(effect.to().node())) {
                sender.send(
                        effect.to(),
                        driver.options().snapshotCompression()
                                ? snapshots.inflater().acceptCompressed(request)
                                : request);
            }
            return;
        }
        logTime.beforeSending(effect.to(), effect.message());
        if (!sender.send(effect.to(), effect.message())
                && effect.message() instanceof AppendEntries append) {
            unsent = unsent == null ? new ArrayList<>() : unsent;
            unsent.add(new Event.Unsent(effect.to(), append));
        }
    }

    /** Has the core resend refused appends, and asks for dropped ones if they fit now. */
    void resumeAppends() {
        List<Event.Unsent> refused = unsent;
        if (refused != null) {
            unsent = null;
            refused.forEach(driver::step);
        }
        if (throttle.isWaiting()) {
            throttle.resume(driver::step);
        }
    }

    /** Returns whether appends were dropped for lack of memory, and are still missing. */
    boolean isThrottling() {
        return throttle.isWaiting();
    }
}
