package dev.lockstep.raft.testkit.scenario;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A core whose writes become durable, and whose messages are delivered, only on command. */
final class ScenarioNode implements Consumer<Effect> {
    private static final long MILLI = 1_000_000;

    /** The log on disk. */
    private final List<Entry> durable = new ArrayList<>();

    private LogPosition base = LogPosition.ZERO;
    private final ScenarioSnapshots snapshots;

    private final ReplicaId id;
    private final List<NodeId> nodes;
    private final RaftOptions options;
    private final ArrayDeque<Effect.Persist> unsynced = new ArrayDeque<>();
    private final List<Waiting> waiting = new ArrayList<>();
    private final List<String> output = new ArrayList<>();
    private final List<Posted> outbox = new ArrayList<>();
    private final ArrayDeque<Effect.Load> loads = new ArrayDeque<>();
    private @Nullable Founding founding;
    private HardState hardState;
    private Effect.@Nullable ConfigurationChanged configuration;
    private RaftCore core;
    private long nowMillis;
    private int persists;
    private int boots;

    /** A message in flight. */
    record Posted(ReplicaId from, ReplicaId to, Message message) {}

    /** A message that is sent once this many persists are durable. */
    private record Waiting(int persists, Effect.Send send) {}

    ScenarioNode(
            ReplicaId id,
            List<NodeId> nodes,
            RaftOptions options,
            @Nullable Founding founding,
            HardState hardState,
            List<Entry> log,
            Map<SnapshotId, SnapshotMeta> files) {
        this.id = id;
        this.nodes = nodes;
        this.options = options;
        this.founding = founding;
        this.hardState = hardState;
        this.snapshots =
                new ScenarioSnapshots(nodes.indexOf(id.node()) + 1, files, this::say, this::post);
        durable.addAll(log);
        core = recover();
    }

    ReplicaId id() {
        return id;
    }

    RaftCore core() {
        return core;
    }

    /** Returns the messages sent and not yet delivered. */
    List<Posted> outbox() {
        return outbox;
    }

    boolean hasUnsynced() {
        return !unsynced.isEmpty();
    }

    /** Handles an event and returns its effects as text. */
    String step(Event event) {
        core.step(nowMillis * MILLI, nowMillis, event);
        return drain();
    }

    /** Appends a client's command, or forwards it, as a host does. */
    String propose(long requestId, Payload command) {
        core.step(nowMillis * MILLI, nowMillis, Event.Proposing.INSTANCE);
        ReplicaId leader = core.leader();
        if (core.role() != Role.FOLLOWER || leader == null) {
            return answer(
                    Ticket.local(requestId), () -> core.propose(EntryKind.COMMAND, command, false));
        }
        ForwardProposal forward = new ForwardProposal(core.term(), requestId, command);
        core.drainEffects(this);
        say("forward " + EffectText.node(leader) + " " + EffectText.of(forward));
        outbox.add(new Posted(id, leader, forward));
        return drain();
    }

    String receive(ReplicaId from, Message message) {
        core.step(nowMillis * MILLI, nowMillis, new Event.Received(from, message));
        return message instanceof ForwardProposal forward
                ? answer(new Ticket(from, forward.id()), () -> core.propose(from, forward))
                : drain();
    }

    private String answer(Ticket ticket, Supplier<@Nullable Refusal> proposal) {
        long index = core.lastIndex() + 1;
        Refusal refusal = proposal.get();
        core.drainEffects(this);
        if (refusal == null) {
            say("admitted " + EffectText.of(ticket) + " at " + core.term() + ":" + index);
            Collections.rotate(output.subList(1, output.size()), 1); // right after its persist
        } else {
            say("refused " + EffectText.of(ticket) + " " + refusal);
        }
        return drain();
    }

    String advance(long millis) {
        nowMillis += millis;
        return step(Event.Wake.INSTANCE);
    }

    /** Advances time to the core's deadline. */
    String timeout() {
        long deadline = core.deadlineNanos();
        if (deadline == RaftCore.NO_DEADLINE) {
            throw new IllegalArgumentException(id.node() + " has no timer running");
        }
        nowMillis = Math.max(nowMillis, (deadline + MILLI - 1) / MILLI);
        return step(Event.Wake.INSTANCE);
    }

    /** Completes the oldest persist, or all of them. */
    String persisted(boolean all) {
        if (unsynced.isEmpty()) {
            throw new IllegalArgumentException(id.node() + " has nothing to make durable");
        }
        List<String> lines = new ArrayList<>();
        do {
            lines.add(persistOne());
        } while (all && !unsynced.isEmpty());
        return join(lines);
    }

    private String persistOne() {
        Effect.Persist done = unsynced.removeFirst();
        write(done);
        persists++;
        waiting.removeIf(
                sent -> {
                    if (sent.persists > persists) {
                        return false;
                    }
                    post(sent.send);
                    return true;
                });
        return step(new Event.Persisted(done.token()));
    }

    private void write(Effect.Persist persist) {
        if (persist.founding() != null) {
            founding = persist.founding();
        }
        if (persist.hardState() != null) {
            hardState = persist.hardState();
        }
        if (persist.truncateFrom() != 0) {
            durable.removeIf(entry -> entry.index() >= persist.truncateFrom());
        }
        LogPosition newBase = persist.base();
        if (newBase != null) {
            durable.removeIf(entry -> entry.index() <= newBase.index());
            base = newBase;
        }
        durable.addAll(persist.entries());
    }

    boolean hasUnwritten() {
        return snapshots.isWaiting();
    }

    /** Completes or fails the oldest snapshot write. */
    String written(boolean well) {
        if (!snapshots.isWaiting()) {
            throw new IllegalArgumentException(id.node() + " has nothing to write");
        }
        return step(new Event.Snapshots(snapshots.written(well)));
    }

    /** Injects a repeated or delayed persist token. */
    String attest(LogPosition last, long term) {
        return step(new Event.Persisted(new PersistToken(term, last)));
    }

    /** Completes a load with the entries now on disk. */
    String loaded(long from, int count) {
        int first = (int) (from - base.index()) - 1;
        loads.removeIf(load -> load.from() == from);
        int end = Math.min(durable.size(), first + count);
        return step(new Event.Loaded(from, List.copyOf(durable.subList(first, end))));
    }

    boolean hasLoads() {
        return !loads.isEmpty();
    }

    /** Completes the oldest load with all entries from its index on. */
    String loadOne() {
        return loaded(loads.remove().from(), durable.size());
    }

    /** Describes the durable state. */
    String disk() {
        return id.node()
                + ": "
                + hardState.term()
                + (base.index() == 0 ? "" : " behind " + base)
                + " "
                + EffectText.entries(durable);
    }

    /** Describes the last configuration that the core reported. */
    String members() {
        Effect.ConfigurationChanged told = configuration;
        return id.node() + ": " + (told == null ? "none" : text(told));
    }

    /** Crashes the node and restarts it from its durable state. */
    String restart() {
        unsynced.clear();
        waiting.clear();
        outbox.clear();
        loads.clear();
        persists = 0;
        snapshots.restarted();
        core = recover();
        return drain();
    }

    private RaftCore recover() {
        boots++;
        SnapshotMeta snapshot = snapshots.newest();
        if (snapshot != null
                && !snapshot.position().equals(base)
                && durable.stream()
                        .noneMatch(entry -> entry.position().equals(snapshot.position()))) {
            durable.clear();
            base = snapshot.position();
        }
        List<LogPosition> terms = new ArrayList<>();
        long timestamp = snapshot == null ? 0 : snapshot.timestampMillis();
        for (Entry entry : durable) {
            if (terms.isEmpty() || terms.get(terms.size() - 1).term() != entry.term()) {
                terms.add(entry.position());
            }
            timestamp = Math.max(timestamp, entry.timestampMillis());
        }
        RecoveredReplica recovered =
                new RecoveredReplica(
                        id,
                        founding,
                        hardState,
                        snapshot,
                        base,
                        terms,
                        base.index() + durable.size(),
                        timestamp,
                        durable.stream().filter(e -> e.kind() == EntryKind.CONFIGURATION).toList());
        return new RaftCore(recovered, nodes, options, boots, nowMillis * MILLI);
    }

    String drain() {
        core.drainEffects(this);
        String lines = join(output);
        output.clear();
        return lines;
    }

    private String join(List<String> lines) {
        return String.join("\n", lines.stream().filter(line -> !line.isEmpty()).toList());
    }

    private void say(String what) {
        output.add(id.node() + ": " + what);
    }

    private void post(SnapshotTask.SendChunk work, SnapshotChunk chunk) {
        say("send " + EffectText.node(work.to()) + " " + EffectText.of(chunk));
        outbox.add(new Posted(id, work.to(), chunk));
    }

    private void post(Effect.Send send) {
        outbox.add(new Posted(id, send.to(), send.message()));
    }

    @Override
    public void accept(Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> persist(persist);
            case Effect.Send send -> send(send);
            case Effect.Apply apply -> say("apply " + EffectText.entries(apply.entries()));
            case Effect.Load load -> load(load);
            case Effect.ReadReady ready -> readReady(ready);
            case Effect.StatesCompared compared ->
                    say("states at " + compared.index() + ": " + compared.outcome());
            case Effect.TransferAborted aborted ->
                    say("transfer #" + aborted.id() + " aborted: " + aborted.reason());
            case Effect.ReadRefused refused -> say("read #" + refused.id() + " refused");
            case Effect.ChangeDone done -> say("change #" + done.id() + " done at " + done.index());
            case Effect.ChangeRefused refused ->
                    say("change #" + refused.id() + " refused: " + refused.reason());
            case Effect.ConfigurationChanged changed -> configurationChanged(changed);
            case Effect.Warned warned ->
                    say("warned " + (warned.fault() == null ? "no more" : warned.fault().code()));
            case Effect.RoleChanged changed ->
                    say(
                            changed.role()
                                    + " term="
                                    + changed.term()
                                    + " leader="
                                    + EffectText.node(changed.leader()));
            case Effect.Snapshots task -> snapshots.run(task.work());
            case Effect.Halt halt -> say("halt " + halt.fault().code());
        }
    }

    private void persist(Effect.Persist effect) {
        unsynced.addLast(effect);
        say(EffectText.of(effect));
    }

    private void send(Effect.Send effect) {
        say(EffectText.of(effect));
        if (effect.afterPersist() && !unsynced.isEmpty()) {
            waiting.add(new Waiting(persists + unsynced.size(), effect));
        } else {
            post(effect);
        }
    }

    private void load(Effect.Load effect) {
        loads.add(effect);
        say("load from=" + effect.from());
    }

    private void readReady(Effect.ReadReady effect) {
        String how = effect.lease() == null ? "" : " by lease";
        say("read #" + effect.id() + " may run at " + effect.index() + how);
    }

    private void configurationChanged(Effect.ConfigurationChanged effect) {
        configuration = effect;
        if (effect.index() > 0) { // the initial one is reported at every start
            say("configuration " + text(effect));
        }
    }

    private static String text(Effect.ConfigurationChanged told) {
        return "at "
                + told.index()
                + " "
                + EffectText.of(told.membership())
                + (told.committed() ? " committed" : "");
    }
}
