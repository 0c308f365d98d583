package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.core.event.Refusal;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * One server of a {@link CoreCluster}: a core, driven as the runtime drives it, with an
 * asynchronous disk and state machine.
 */
final class CoreServer implements Consumer<Effect> {
    ReplicaId id;
    SimDisk disk;
    private SimSnapshots snapshots;
    private final CoreCluster cluster;
    private final List<NodeId> nodes;
    private final RaftOptions options;

    /** Null while it is down. */
    RaftCore core;

    boolean dirty;
    long checkedCommit;
    long dispatched;
    private long lastIndexBefore;

    /** Sends that wait for each write of the disk's queue. */
    private final ArrayDeque<List<Effect.Send>> waiting = new ArrayDeque<>();

    private final ArrayDeque<PersistToken> tokens = new ArrayDeque<>();
    private final ArrayDeque<Runnable> applying = new ArrayDeque<>();
    private final ArrayDeque<Effect.Load> loads = new ArrayDeque<>();
    private final ArrayDeque<Event.Loaded> loaded = new ArrayDeque<>();

    CoreServer(
            ReplicaId id,
            SimDisk disk,
            CoreCluster cluster,
            List<NodeId> nodes,
            RaftOptions options) {
        this.id = id;
        this.disk = disk;
        this.snapshots = new SimSnapshots(cluster.files, disk);
        disk.owner = id;
        this.cluster = cluster;
        this.nodes = nodes;
        this.options = options;
    }

    boolean isUp() {
        return core != null;
    }

    boolean leads() {
        return isUp() && core.role() == Role.LEADER;
    }

    void start(long seed) {
        core =
                new RaftCore(
                        disk.recovered(id),
                        nodes,
                        cluster.othersThan(nodes),
                        options,
                        seed,
                        cluster.now());
        cluster.checks.restarted(this);
        checkedCommit = disk.snapshotIndex();
        dispatched = disk.snapshotIndex();
        lastIndexBefore = core.last().index();
        drain();
    }

    void crash(SplittableRandom random) {
        core = null;
        dirty = false;
        disk.crash(random);
        waiting.clear();
        tokens.clear();
        applying.clear();
        loads.clear();
        loaded.clear();
        snapshots.crash();
    }

    /** Deletes all snapshots of a stopped server and keeps its log. */
    void loseSnapshots() {
        disk.loseSnapshots();
        snapshots = new SimSnapshots(cluster.files, disk);
    }

    /** Its directory is lost while it is down. */
    void wipe(ReplicaId next) {
        id = next;
        disk = new SimDisk(null, HardState.INITIAL, List.of());
        disk.owner = next;
        snapshots = new SimSnapshots(cluster.files, disk);
    }

    void step(Event event) {
        core.step(cluster.now(), 1_000 + cluster.now() / 1_000_000, event);
        if (core.fault() != null) {
            throw new AssertionError(id + " halted: " + core.fault());
        }
        if (core.last().index() < lastIndexBefore) {
            cluster.truncations++;
        }
        lastIndexBefore = core.last().index();
        dirty = true;
        cluster.checks.stepped(this);
    }

    /** Appends a client's command, or forwards it, as a host does. */
    void propose(long clientId) {
        step(Event.Proposing.INSTANCE);
        Payload command = Payload.of(clientId);
        ReplicaId leader = core.leader();
        if (core.role() == Role.FOLLOWER && leader != null) {
            cluster.send(id, leader, new ForwardProposal(core.term(), clientId, command));
        } else {
            proposed(core.propose(EntryKind.COMMAND, command, false));
        }
    }

    void receive(ReplicaId from, Message message) {
        step(new Event.Received(from, message));
        if (message instanceof ForwardProposal forward) {
            proposed(core.propose(from, forward));
        }
    }

    private void proposed(Refusal refusal) {
        if (refusal == null) {
            cluster.admitted++;
            lastIndexBefore = core.lastIndex();
            cluster.checks.stepped(this);
        } else {
            cluster.refused++;
        }
    }

    void drain() {
        dirty = false;
        core.drainEffects(this);
        cluster.checks.stepped(this);
    }

    // ---- asynchronous work ----

    boolean hasUnsynced() {
        return !tokens.isEmpty();
    }

    /** One sync makes some of the writes durable, oldest first. */
    void sync(int writes) {
        List<PersistToken> durable = new ArrayList<>();
        for (int i = 0; i < writes; i++) {
            disk.syncOldest();
            durable.add(tokens.removeFirst());
            // Check against the disk as of this write, since the next may belong to a later term.
            waiting.removeFirst().forEach(this::leave);
        }
        for (PersistToken token : durable) {
            step(new Event.Persisted(token));
        }
    }

    int unsynced() {
        return tokens.size();
    }

    boolean isApplying() {
        return !applying.isEmpty();
    }

    void applyOne() {
        applying.removeFirst().run();
    }

    boolean isLoading() {
        return !loads.isEmpty() || !loaded.isEmpty();
    }

    /** Reads one page, or delivers one that was read. The log may change in between. */
    void load(boolean bring) {
        if (!loaded.isEmpty() && (bring || loads.isEmpty())) {
            step(loaded.removeFirst());
        } else {
            Effect.Load load = loads.removeFirst();
            List<Entry> page = disk.read(load.from(), load.maxBytes());
            if (page.isEmpty()) {
                return; // truncated since the request
            }
            loaded.addLast(new Event.Loaded(load.from(), page));
            cluster.loads++;
        }
    }

    private void leave(Effect.Send send) {
        cluster.checks.sent(this, send);
        cluster.send(id, send.to(), send.message());
    }

    // ---- effects ----

    @Override
    public void accept(Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> persist(persist);
            case Effect.Send send -> send(send);
            case Effect.Apply apply -> apply(apply);
            case Effect.Snapshots task -> run(task.work());
            case Effect.Load load -> loads.addLast(load);
            case Effect.ReadReady ready -> cluster.checks.readReady(ready.id(), ready.index());
            case Effect.StatesCompared compared -> statesCompared(compared);
            case Effect.TransferAborted _ -> cluster.transfersAborted++;
            case Effect.ReadRefused refused -> cluster.checks.readRefused(refused.id());
            case Effect.ChangeDone _ -> cluster.changesDone++;
            case Effect.ChangeRefused _ -> cluster.changesRefused++;
            case Effect.ConfigurationChanged changed -> cluster.checks.configured(this, changed);
            case Effect.Warned _ -> {}
            case Effect.RoleChanged changed -> roleChanged(changed);
            case Effect.Halt halt -> throw new AssertionError(id + " halted: " + halt.fault());
        }
    }

    private void persist(Effect.Persist effect) {
        cluster.checks.written(this, effect);
        disk.append(effect);
        tokens.addLast(effect.token());
        waiting.addLast(new ArrayList<>());
    }

    private void send(Effect.Send effect) {
        if (effect.afterPersist() && !waiting.isEmpty()) {
            waiting.getLast().add(effect);
        } else {
            leave(effect);
        }
    }

    private void apply(Effect.Apply effect) {
        cluster.checks.applied(this, effect.entries());
        dispatched += effect.entries().size();
        long upTo = dispatched;
        applying.addLast(() -> step(new Event.Applied(upTo)));
    }

    boolean hasSnapshotWork() {
        return !snapshots.writes.isEmpty() || !snapshots.events.isEmpty();
    }

    /** Performs one snapshot write, or reports a finished one to the core. */
    void workOnSnapshots(boolean report) {
        if (!snapshots.events.isEmpty() && (report || snapshots.writes.isEmpty())) {
            step(new Event.Snapshots(snapshots.events.removeFirst()));
        } else {
            snapshots.writes.removeFirst().run();
        }
    }

    private void run(SnapshotTask task) {
        switch (task) {
            case SnapshotTask.Take take -> take(take);
            case SnapshotTask.Restore restore -> restore(restore);
            case SnapshotTask.SendChunk chunk ->
                    cluster.send(id, chunk.to(), snapshots.read(chunk));
            case SnapshotTask.StoreChunk chunk -> storeChunk(chunk);
            case SnapshotTask.Abandon _ -> snapshots.writes.addLast(snapshots::abandon);
            case SnapshotTask.Drop drop ->
                    snapshots.writes.addLast(() -> snapshots.drop(drop.position()));
            case SnapshotTask.WantCopyTurn _, SnapshotTask.WarnOfLag _ -> {}
        }
    }

    private void take(SnapshotTask.Take work) {
        cluster.checks.taken(this, work.meta());
        applying.addLast(
                () ->
                        snapshots.writes.addLast(
                                () -> {
                                    if (cluster.fails()) {
                                        snapshots.events.addLast(
                                                new SnapshotEvent.Failed(work.meta()));
                                    } else {
                                        snapshots.take(work.meta(), cluster.servers.indexOf(this));
                                        cluster.snapshotsTaken++;
                                    }
                                }));
    }

    private void restore(SnapshotTask.Restore work) {
        cluster.checks.restored(this, work.meta());
        dispatched = work.meta().position().index();
        long upTo = dispatched;
        applying.addLast(() -> step(new Event.Applied(upTo)));
        cluster.snapshotsInstalled++;
    }

    private void storeChunk(SnapshotTask.StoreChunk work) {
        snapshots.writes.addLast(
                () -> {
                    if (cluster.fails()) {
                        snapshots.events.addLast(new SnapshotEvent.Unusable(work.id()));
                    } else {
                        snapshots.store(work);
                    }
                });
    }

    private void statesCompared(Effect.StatesCompared effect) {
        if (effect.outcome() != Effect.StatesCompared.Outcome.AGREED) {
            throw new AssertionError(effect);
        }
    }

    private void roleChanged(Effect.RoleChanged effect) {
        if (effect.role() == Role.LEADER) {
            cluster.elections++;
        }
    }
}
