package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotMeta;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Drives one core, normally server 1, as the runtime does. Writes become durable and time passes
 * only when the test says so. {@link #sent} and {@link #effects} take the core's output.
 */
public final class CoreProbe implements Consumer<Effect> {
    public static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(5)).build();
    static final long ELECTION_NANOS = OPTIONS.electionTimeout().toNanos();
    static final long HEARTBEAT_NANOS = OPTIONS.heartbeatInterval().toNanos();

    final RaftCore core;
    private final SimDisk disk;
    private final List<NodeId> nodes;
    private final ArrayDeque<Effect.Persist> unsynced = new ArrayDeque<>();
    private final ArrayDeque<List<Effect.Send>> held = new ArrayDeque<>();
    private final List<Effect.Send> sent = new ArrayList<>();
    private final List<Effect> effects = new ArrayList<>();
    private long now = 1;
    private long dispatched;

    /** Whether the state machine makes no progress when time passes. */
    boolean machineIsStuck;

    private long wallSkewMillis;

    private CoreProbe(int servers, SimDisk disk, RaftOptions options) {
        this(id(1), servers, disk, options);
    }

    private CoreProbe(ReplicaId self, int servers, SimDisk disk, RaftOptions options) {
        this(self, disk, nodes(servers), List.of(), options);
    }

    private CoreProbe(
            ReplicaId self,
            SimDisk disk,
            List<NodeId> nodes,
            List<NodeId> others,
            RaftOptions options) {
        this.disk = disk;
        this.nodes = nodes;
        core = new RaftCore(disk.recovered(self), nodes, others, options, 42, now);
        core.drainEffects(this);
    }

    public static ReplicaId id(int server) {
        return new ReplicaId(NodeId.of("n" + server), new UUID(0xAB, server));
    }

    public static ReplicaId witness(int server) {
        return new ReplicaId(NodeId.of("n" + server), new UUID(0x8000, server));
    }

    public static List<ReplicaId> members(int servers) {
        List<ReplicaId> ids = new ArrayList<>();
        for (int i = 1; i <= servers; i++) {
            ids.add(id(i));
        }
        return ids;
    }

    static List<NodeId> nodes(int servers) {
        return members(servers).stream().map(ReplicaId::node).toList();
    }

    public static Entry entry(long term, long index) {
        return new Entry(term, index, EntryKind.COMMAND, 0, Payload.of(term * 1_000 + index));
    }

    /** A log whose entries have these terms. */
    public static List<Entry> log(long... terms) {
        return logFrom(1, terms);
    }

    static List<Entry> logFrom(long first, long... terms) {
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < terms.length; i++) {
            entries.add(entry(terms[i], first + i));
        }
        return entries;
    }

    static List<Entry> entries(long term, long first, long last) {
        return LongStream.rangeClosed(first, last).mapToObj(index -> entry(term, index)).toList();
    }

    public static LogPosition at(long term, long index) {
        return index == 0 ? LogPosition.ZERO : new LogPosition(term, index);
    }

    /** A bootstrapped replica in a group of that size, with that term, no vote, and that log. */
    static CoreProbe follower(int servers, long term, long... logTerms) {
        return follower(OPTIONS, servers, new HardState(term, null), logTerms);
    }

    static CoreProbe follower(
            RaftOptions options, int servers, HardState hardState, long... logTerms) {
        Founding founding =
                new Founding(new UUID(1, 1), Membership.ofVoters(members(servers)), true);
        return new CoreProbe(servers, new SimDisk(founding, hardState, log(logTerms)), options);
    }

    /** The disk of a bootstrapped replica of three, with that term, no vote, and that log. */
    static SimDisk diskOf(long term, List<Entry> log) {
        return new SimDisk(founding(3), new HardState(term, null), log);
    }

    /** Server 1 of three, recovered from a disk that the test has prepared. */
    static CoreProbe recover(RaftOptions options, SimDisk disk) {
        return new CoreProbe(3, disk, options);
    }

    /** Any replica, on a host that knows these initial voters and other hosts. */
    static CoreProbe recover(
            ReplicaId self, SimDisk disk, List<NodeId> initialVoters, NodeId... others) {
        return new CoreProbe(self, disk, initialVoters, List.of(others), OPTIONS);
    }

    /** Server 1 of three in term 1, with entries of that term and a snapshot of the first ones. */
    static CoreProbe compacted(long snapshotIndex, long lastIndex) {
        SimDisk disk = diskOf(1, entries(1, 1, lastIndex));
        disk.compact(new SnapshotMeta(at(1, snapshotIndex), 0, founding(3).initial(), 0));
        return recover(OPTIONS, disk);
    }

    /** Server 2 of three, recovered with that term, no vote, and that log. */
    static CoreProbe secondServer(long term, long... logTerms) {
        return new CoreProbe(id(2), 3, diskOf(term, log(logTerms)), OPTIONS);
    }

    /** Server 1 of three as a witness, recovered with that term, no vote, and that log. */
    static CoreProbe witnessOf(RaftOptions options, long term, List<Entry> log) {
        Membership membership = Membership.ofVoters(List.of(witness(1), id(2), id(3)));
        Founding founding = new Founding(new UUID(1, 1), membership, true);
        SimDisk disk = new SimDisk(founding, new HardState(term, null), log);
        return new CoreProbe(witness(1), 3, disk, options);
    }

    /** A replica that is about to bootstrap a group of that size. */
    static CoreProbe initialVoter(ReplicaId self, int servers) {
        return new CoreProbe(
                self, servers, new SimDisk(null, HardState.INITIAL, List.of()), OPTIONS);
    }

    /** The complete bootstrap record of a group of that size. */
    static Founding founding(int servers) {
        return new Founding(new UUID(1, 1), Membership.ofVoters(members(servers)), true);
    }

    /** A bootstrapped replica with a log that may contain configurations. */
    static CoreProbe with(int initialVoters, HardState hardState, List<Entry> log) {
        return new CoreProbe(
                initialVoters, new SimDisk(founding(initialVoters), hardState, log), OPTIONS);
    }

    public static Entry configuration(long term, long index, Membership membership) {
        return new Entry(
                term, index, EntryKind.CONFIGURATION, 0, MembershipFormat.encode(membership));
    }

    /** The leader of {@code term}, with all writes durable and its output so far discarded. */
    static CoreProbe leader(RaftOptions options, int servers, long term, long... logTerms) {
        CoreProbe probe = follower(options, servers, new HardState(term - 1, null), logTerms);
        probe.elect();
        probe.sent();
        probe.effects();
        return probe;
    }

    static CoreProbe leader(int servers, long term, long... logTerms) {
        return leader(OPTIONS, servers, term, logTerms);
    }

    /** As {@link #leader}, with the no-op committed and known to be so by all followers. */
    static CoreProbe settledLeader(RaftOptions options, int servers, long term, long... logTerms) {
        CoreProbe probe = leader(options, servers, term, logTerms);
        for (int i = 2; i <= servers; i++) {
            probe.receive(i, new AppendAccepted(term, logTerms.length + 1));
        }
        probe.sent();
        probe.effects();
        return probe;
    }

    /** As {@link #leader}, of a group that began with that membership. */
    static CoreProbe leader(Membership membership, long term, long... logTerms) {
        return leader(OPTIONS, membership, term, logTerms);
    }

    static CoreProbe leader(
            RaftOptions options, Membership membership, long term, long... logTerms) {
        int servers = membership.replicas().size();
        Founding founding = new Founding(new UUID(1, 1), membership, true);
        HardState hardState = new HardState(term - 1, null);
        CoreProbe probe =
                new CoreProbe(servers, new SimDisk(founding, hardState, log(logTerms)), options);
        probe.passTime(2 * ELECTION_NANOS);
        probe.forAllOthers(new PreVoteReply(term, true), servers - 1);
        probe.syncAll();
        probe.forAllOthers(new VoteReply(term, true), servers - 1);
        probe.syncAll();
        probe.sent();
        probe.effects();
        return probe;
    }

    static CoreProbe settledLeader(int servers, long term, long... logTerms) {
        return settledLeader(OPTIONS, servers, term, logTerms);
    }

    private void forAllOthers(Message message, int count) {
        for (int i = 2; i < 2 + count; i++) {
            receive(i, message);
        }
    }

    /** Lets the election timeout pass and wins the pre-vote: a candidate whose disk is pending. */
    CoreProbe campaign() {
        passTime(2 * ELECTION_NANOS);
        if (nodes.size() > 1) {
            forAllOthers(new PreVoteReply(core.term() + 1, true), nodes.size() / 2);
        }
        return this;
    }

    /** Wins the election of the next term, with all writes durable. */
    void elect() {
        campaign();
        syncAll();
        forAllOthers(new VoteReply(core.term(), true), nodes.size() / 2);
        syncAll();
        if (core.role() != Role.LEADER) {
            throw new AssertionError("no leader but " + core.role());
        }
    }

    // ---- input ----

    /** One event without a drain after it. */
    void step(Event event) {
        core.step(now, 1_000 + wallSkewMillis + now / 1_000_000, event);
    }

    void drain() {
        core.drainEffects(this);
    }

    void event(Event event) {
        step(event);
        drain();
    }

    void receive(int from, Message message) {
        receive(id(from), message);
    }

    void receive(ReplicaId from, Message message) {
        event(new Event.Received(from, message));
    }

    void append(int from, long term, LogPosition previous, List<Entry> entries, long commit) {
        receive(from, new AppendEntries(term, previous, entries, commit));
    }

    /** Proposes a command without a drain after it, and returns null if it was appended. */
    Refusal offer(Payload command) {
        step(Event.Proposing.INSTANCE);
        return core.propose(EntryKind.COMMAND, command, false);
    }

    Refusal propose(Payload command) {
        Refusal refusal = offer(command);
        drain();
        return refusal;
    }

    Refusal propose(long id) {
        return propose(Payload.of(id));
    }

    /** Delivers a forwarded proposal as a host does, and returns null if it was appended. */
    Refusal forwarded(int from, ForwardProposal forward) {
        step(new Event.Received(id(from), forward));
        Refusal refusal = core.propose(id(from), forward);
        drain();
        return refusal;
    }

    void read(long id) {
        event(new Event.Read(id));
    }

    /** The state machine keeps up with time, unless it is stuck. */
    void passTime(long nanos) {
        if (!machineIsStuck && dispatched > core.appliedIndex()) {
            step(new Event.Applied(dispatched));
        }
        now += nanos;
        event(Event.Wake.INSTANCE);
    }

    /** Passes time to each of the core's next deadlines, and makes the writes of each durable. */
    void passDeadlines(int count) {
        for (int i = 0; i < count; i++) {
            passTime(Math.max(0, core.deadlineNanos() - now));
            syncAll();
        }
    }

    void jumpWall(long millis) {
        wallSkewMillis += millis;
    }

    long now() {
        return now;
    }

    int unsynced() {
        return unsynced.size();
    }

    /** Makes the oldest write durable and sends the messages that waited for it. */
    PersistToken sync() {
        PersistToken token = syncSilently();
        event(new Event.Persisted(token));
        return token;
    }

    /** As {@link #sync}, without notifying the core. */
    PersistToken syncSilently() {
        disk.syncOldest();
        sent.addAll(held.removeFirst());
        return unsynced.removeFirst().token();
    }

    /** Drops all unsynced writes and the messages that wait for them, as a full disk does. */
    void refuseUnsynced() {
        disk.refuseUnsynced();
        held.clear();
        unsynced.clear();
    }

    void syncAll() {
        while (!unsynced.isEmpty()) {
            sync();
        }
    }

    /** Crashes and restarts the replica, which loses its unsynced writes. */
    CoreProbe restart() {
        return restart(OPTIONS);
    }

    CoreProbe restart(RaftOptions options) {
        return new CoreProbe(nodes.size(), disk.afterCrash(), options);
    }

    SimDisk disk() {
        return disk;
    }

    // ---- output ----

    /** Takes all sent messages. */
    List<Effect.Send> sent() {
        List<Effect.Send> all = List.copyOf(sent);
        sent.clear();
        return all;
    }

    /** Takes the sent messages of a kind, for all recipients. */
    <T extends Message> List<T> sent(Class<T> kind) {
        return take(kind, to -> true);
    }

    <T extends Message> List<T> sentTo(int server, Class<T> kind) {
        return sentTo(id(server), kind);
    }

    <T extends Message> List<T> sentTo(ReplicaId replica, Class<T> kind) {
        return take(kind, replica::equals);
    }

    /** Takes the messages of a kind for any replica on that node. */
    <T extends Message> List<T> sentTo(NodeId node, Class<T> kind) {
        return take(kind, to -> to.node().equals(node));
    }

    private <T extends Message> List<T> take(Class<T> kind, Predicate<ReplicaId> to) {
        List<T> found = new ArrayList<>();
        for (Iterator<Effect.Send> all = sent.iterator(); all.hasNext(); ) {
            Effect.Send send = all.next();
            if (kind.isInstance(send.message()) && to.test(send.to())) {
                found.add(kind.cast(send.message()));
                all.remove();
            }
        }
        return found;
    }

    /** Takes all effects but sends, in order. */
    List<Effect> effects() {
        List<Effect> all = List.copyOf(effects);
        effects.clear();
        return all;
    }

    <T extends Effect> List<T> effects(Class<T> kind) {
        List<T> found = effects.stream().filter(kind::isInstance).map(kind::cast).toList();
        effects.removeIf(kind::isInstance);
        return found;
    }

    /** Takes the indexes that were given to the state machine. */
    List<Long> applied() {
        return effects(Effect.Apply.class).stream()
                .flatMap(apply -> apply.entries().stream())
                .map(Entry::index)
                .toList();
    }

    @Override
    public void accept(Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> persist(persist);
            case Effect.Send send -> send(send);
            case Effect.Apply apply -> apply(apply);
            default -> effects.add(effect);
        }
    }

    private void persist(Effect.Persist effect) {
        effects.add(effect);
        disk.append(effect);
        unsynced.addLast(effect);
        held.addLast(new ArrayList<>());
    }

    private void send(Effect.Send effect) {
        if (effect.afterPersist() && !held.isEmpty()) {
            held.getLast().add(effect);
        } else {
            sent.add(effect);
        }
    }

    private void apply(Effect.Apply effect) {
        dispatched = effect.entries().get(effect.entries().size() - 1).index();
        effects.add(effect);
    }
}
