package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.peer.PendingRequests;
import dev.lockstep.raft.runtime.proposal.HoldBack.Release;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Has one member of each other release decode a command before the command is appended or
 * forwarded. A schema cannot describe what a parser or constructor accepts, so only the member's
 * own code can tell.
 *
 * <p>The proposing host asks, because it knows its own release before any other host does. The
 * leader asks for a witness. One batch is in flight at a time, and commands wait in their queues
 * meanwhile.
 *
 * <p>A release whose members are all disconnected or silent is skipped if a quorum remains without
 * them. Otherwise every deploy would stop writes while its last host restarts.
 *
 * <p>Confined to the core loop.
 *
 * <p>A batch is one request with up to {@code maxAppendBytes} of commands, and is repeated after
 * half an election timeout.
 */
public final class TrialDecoding {
    private static final int MAX_REASON_CHARS = 200;

    private final HoldBack holdBack;
    private final MessageSender network;
    private final Supplier<PendingRequests> pending;
    private final LongSupplier ids;
    private final Predicate<NodeId> connected;
    private final Supplier<RaftOptions> options;

    /** The releases that the batch and the verdicts are about. */
    private List<Release> releases = List.of();

    private @Nullable Batch inFlight;
    private @Nullable Batch decided;

    /** The time of each member's first request since its last reply. */
    private final Map<ReplicaId, Long> unansweredSinceNanos = new HashMap<>();

    private long sentNanos;

    /** The commands of one request. */
    static final class Batch {
        /** The position of each proposal's payload in {@link #commands}. */
        private final IdentityHashMap<Payload, Integer> positions = new IdentityHashMap<>();

        private final List<Payload> commands = new ArrayList<>();
        private final Map<Integer, String> reasons = new HashMap<>();
        private final List<Release> awaited;
        private final long id;
        private long freeBytes;

        private Batch(long id, List<Release> releases, long maxBytes) {
            this.id = id;
            this.awaited = new ArrayList<>(releases);
            this.freeBytes = maxBytes;
        }

        /** Adds a proposal's command, if it has one. Returns false if the batch is full. */
        boolean add(EntryKind kind, Payload payload) {
            Payload command = ProposalValidator.commandIn(kind, payload);
            if (command == null) {
                return true;
            }
            freeBytes -= command.size() + 3L * MAX_REASON_CHARS; // the reply must fit too
            if (freeBytes < 0 && !commands.isEmpty()) {
                return false;
            }
            if (positions.putIfAbsent(payload, commands.size()) == null) {
                commands.add(command);
            }
            return true;
        }
    }

    public TrialDecoding(
            HoldBack holdBack,
            MessageSender network,
            Supplier<PendingRequests> pending,
            LongSupplier ids,
            Predicate<NodeId> connected,
            Supplier<RaftOptions> options) {
        this.holdBack = holdBack;
        this.network = network;
        this.pending = pending;
        this.ids = ids;
        this.connected = connected;
        this.options = options;
    }

    /** Returns whether a member runs another release that must be asked. */
    boolean isNeeded() {
        followReleases();
        return !releases.isEmpty();
    }

    /** Returns whether a proposal needs a verdict that it does not have yet. */
    boolean awaits(EntryKind kind, Payload payload) {
        return isNeeded()
                && (decided == null || !decided.positions.containsKey(payload))
                && ProposalValidator.commandIn(kind, payload) != null;
    }

    /** Returns the failure for a proposal that a release could not decode, or null. */
    @Nullable NotDone refusal(Payload payload) {
        String reason =
                decided == null ? null : decided.reasons.get(decided.positions.get(payload));
        return reason == null ? null : HoldBack.because(reason);
    }

    /**
     * Sends the batch that the caller fills, unless one is in flight.
     *
     * @return whether it is decided already, because the other releases are skipped
     */
    boolean ask(Consumer<Batch> waiting, long nowNanos) {
        if (inFlight != null || releases.isEmpty()) {
            return false;
        }
        Batch batch = new Batch(ids.getAsLong(), releases, options.get().maxAppendBytes());
        waiting.accept(batch);
        if (batch.commands.isEmpty()) {
            return false;
        }
        inFlight = batch;
        send(batch, nowNanos);
        update(nowNanos);
        return inFlight == null;
    }

    /** Repeats an unanswered request, or ends it if the missing releases may be skipped. */
    void update(long nowNanos) {
        followReleases();
        Batch batch = inFlight;
        if (batch == null) {
            return;
        }
        if (nowNanos >= deadlineNanos()) {
            send(batch, nowNanos);
        }
        List<ReplicaId> missing =
                batch.awaited.stream().flatMap(release -> release.members().stream()).toList();
        if (missing.stream().allMatch(member -> isAway(member, nowNanos))
                && holdBack.hasQuorumWithout(missing)) {
            clear();
            decided = batch;
        }
    }

    private void send(Batch batch, long nowNanos) {
        if (nowNanos - sentNanos > timeoutNanos()) {
            unansweredSinceNanos.clear(); // a member may have returned, or this host was paused
        }
        sentNanos = nowNanos;
        PeerRequest.Decoding request = new PeerRequest.Decoding(batch.id, batch.commands);
        pending.get().expect(request, (from, failures) -> onResponse(batch, from, failures));
        for (Release release : batch.awaited) {
            for (ReplicaId member : release.members()) {
                unansweredSinceNanos.putIfAbsent(member, nowNanos);
                network.sendSoon(member, request.toMessage());
            }
        }
    }

    private boolean isAway(ReplicaId member, long nowNanos) {
        return !connected.test(member.node())
                || nowNanos - unansweredSinceNanos.getOrDefault(member, nowNanos) >= timeoutNanos();
    }

    @SuppressWarnings("ReferenceEquality") // spares each command the comparison of the schemas
    private void followReleases() {
        List<Release> current = holdBack.otherReleases();
        if (current != releases) {
            if (!current.equals(releases)) {
                clear();
                unansweredSinceNanos.clear();
            }
            releases = current;
        }
    }

    /** Drops the batches, because no proposal waits for them. */
    void clear() {
        if (inFlight != null) {
            pending.get().forget(inFlight.id);
        }
        inFlight = null;
        decided = null;
    }

    /** Returns when {@link #update} repeats the request, or {@code Long.MAX_VALUE}. */
    long deadlineNanos() {
        return inFlight == null ? Long.MAX_VALUE : sentNanos + timeoutNanos() / 2;
    }

    private long timeoutNanos() {
        return options.get().electionTimeout().toNanos();
    }

    /** Records any reply, even a late one, as a sign that the member runs. */
    public void heard(ReplicaId from) {
        unansweredSinceNanos.remove(from);
    }

    private void onResponse(Batch batch, ReplicaId from, @Nullable List<String> failures) {
        heard(from);
        if (failures != null) {
            batch.awaited.removeIf(release -> release.members().contains(from));
            for (int i = 0; i < failures.size(); i++) {
                String why = failures.get(i);
                if (!why.isEmpty()) {
                    batch.reasons.put(i, from.node() + " cannot decode it (" + why + ")");
                }
            }
        }
    }

    /** Returns why this release cannot decode another host's command, or an empty text. */
    public String failureOf(Payload command) {
        try {
            holdBack.decode(command);
            return "";
        } catch (Throwable e) {
            // Input can exhaust a decoder's stack or heap. No state has changed.
            String message = e.getMessage();
            String reason = message == null || message.isEmpty() ? e.getClass().getName() : message;
            return reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS));
        }
    }
}
