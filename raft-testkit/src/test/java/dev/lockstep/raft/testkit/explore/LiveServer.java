package dev.lockstep.raft.testkit.explore;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A real core with a modelled disk, state machine and clock. The clock moves only when an action
 * advances it to the core's deadline. Applying is immediate, and so is syncing unless the action is
 * slow.
 */
final class LiveServer implements Consumer<Effect> {
    /** Far from zero, so that unset times are in the distant past. */
    private static final long FIRST_NANOS = 1L << 40;

    /** Constant, so that entries do not depend on the order of actions. */
    private static final long WALL_MILLIS = 1;

    private final SymbolTable symbols;
    private final ReplicaId id;
    private final long seed;
    private long now = FIRST_NANOS;
    private RaftCore core;
    private Disk disk;
    private final SentMessageChecker sentMessages;
    private final ArrayDeque<Write> unsynced = new ArrayDeque<>();
    private long dispatched;

    private final List<Event> due = new ArrayList<>();
    private final List<SymbolTable.Envelope> sent = new ArrayList<>();
    private final List<Effect.ReadReady> readsReady = new ArrayList<>();
    private boolean wrote;

    /** An unsynced write and the messages that wait for it. */
    private record Write(Effect.Persist persist, List<Effect.Send> sends) {}

    /** The state that survives a crash. */
    record Start(int server, Disk disk, SentMessageChecker promises) {}

    /**
     * Starts a server.
     *
     * @param seed the seed of the core's timeouts, which must not affect the outcome
     */
    LiveServer(SymbolTable symbols, Start start, long seed) {
        this.symbols = symbols;
        this.id = symbols.id(start.server());
        this.seed = seed;
        this.disk = start.disk();
        this.sentMessages = new SentMessageChecker(start.promises());
        this.core = boot();
    }

    private RaftCore boot() {
        RaftCore booted =
                new RaftCore(disk.recovered(id), symbols.nodes(), symbols.options, seed, now);
        sentMessages.restarted(id, booted.term());
        dispatched = booted.appliedIndex();
        core = booted;
        settle(false);
        return booted;
    }

    // ---- actions ----

    /** Performs any action except a crash or drop. Throws {@link Violation} if a check fails. */
    void perform(int action) {
        sent.clear();
        readsReady.clear();
        wrote = false;
        try {
            switch (Action.kind(action)) {
                case DELIVER, DUPLICATE, DELIVER_LATE -> {
                    if (Action.kind(action) == Action.Kind.DELIVER_LATE) {
                        now = core.deadlineNanos() - 1;
                    }
                    SymbolTable.Envelope flight = symbols.flight(Action.argument(action));
                    step(new Event.Received(symbols.id(flight.from()), flight.message()));
                }
                case CAMPAIGN, HEARTBEAT -> {
                    now = core.deadlineNanos();
                    step(Event.Wake.INSTANCE);
                }
                case SYNC -> sync();
                case PROPOSE -> {
                    step(Event.Proposing.INSTANCE);
                    core.propose(EntryKind.COMMAND, Payload.of(Action.argument(action)), false);
                }
                case READ -> step(new Event.Read(Action.argument(action)));
                case HAND_OVER -> step(new Event.Transfer(Action.argument(action), null));
                case CHANGE ->
                        step(
                                new Event.ChangeMembership(
                                        Action.number(action),
                                        symbols.change(Action.choice(action))));
                case CRASH, DROP ->
                        throw new IllegalArgumentException("not an action on a core: " + action);
            }
            boolean behind = !unsynced.isEmpty();
            settle(behind || Action.isSlow(action));
        } catch (AssertionError | IllegalStateException | IndexOutOfBoundsException e) {
            throw new Violation(id + " fails: " + e, e);
        }
    }

    /** Returns what survives a crash that keeps some writes and some parts of the next. */
    Start crash(int kept, int parts) {
        Disk survives = disk;
        int number = 0;
        for (Write write : unsynced) {
            if (number < kept) {
                survives = survives.with(write.persist, Disk.parts(write.persist));
            } else if (number == kept) {
                survives = survives.with(write.persist, parts);
            }
            number++;
        }
        return new Start(symbols.numberOf(id), survives, sentMessages);
    }

    private void step(Event event) {
        core.step(now, WALL_MILLIS, event);
        if (core.fault() != null) {
            throw new Violation(id + " stops: " + core.fault());
        }
    }

    private void settle(boolean diskIsSlow) {
        core.drainEffects(this);
        while (!due.isEmpty() || (!diskIsSlow && !unsynced.isEmpty())) {
            if (due.isEmpty()) {
                sync();
            } else {
                step(due.remove(0));
            }
            core.drainEffects(this);
        }
    }

    private void sync() {
        Write write = unsynced.removeFirst();
        disk = disk.with(write.persist, Disk.parts(write.persist));
        write.sends.forEach(this::transmit);
        PersistToken token = write.persist.token();
        step(new Event.Persisted(token));
    }

    private void transmit(Effect.Send send) {
        sentMessages.checkSend(id, send.to(), send.message(), disk);
        sent.add(
                new SymbolTable.Envelope(
                        symbols.numberOf(id), symbols.numberOf(send.to()), send.message()));
    }

    // ---- current state ----

    long digest(StateDigest digest) {
        return digest.of(core, disk, sentMessages, unsynced);
    }

    RaftCore core() {
        return core;
    }

    Disk disk() {
        return disk;
    }

    Role role() {
        return core.role();
    }

    long term() {
        return core.term();
    }

    long commitIndex() {
        return core.commitIndex();
    }

    /** Returns the log after all pending writes, and checks that it equals the core's. */
    List<Entry> log() {
        Disk all = disk;
        for (Write write : unsynced) {
            all = all.with(write.persist, Disk.parts(write.persist));
        }
        if (all.entries().size() != core.last().index()) {
            throw new Violation(
                    id + "'s disk was given " + all.entries() + ", its log ends at " + core.last());
        }
        for (Entry entry : all.entries()) {
            if (core.termAt(entry.index()) != entry.term()) {
                throw new Violation(id + "'s disk was given " + entry + ", which its log lacks");
            }
        }
        return all.entries();
    }

    /**
     * Returns whether this follower can stop hearing its leader before its election timer fires.
     */
    boolean hearsLeader() {
        return core.role() == Role.FOLLOWER
                && core.leader() != null
                && core.deadlineNanos() - now >= symbols.options.electionTimeout().toNanos();
    }

    int[] votes() {
        return sentMessages.votes(symbols, disk.hardState());
    }

    /** Returns the number of parts of each unsynced write. */
    int[] unsyncedParts() {
        return unsynced.stream().mapToInt(write -> Disk.parts(write.persist)).toArray();
    }

    /** Returns the messages sent during the last action. */
    List<SymbolTable.Envelope> sent() {
        return sent;
    }

    List<Effect.ReadReady> readsReady() {
        return readsReady;
    }

    /** Returns whether the last action caused a write. */
    boolean wrote() {
        return wrote;
    }

    // ---- effects ----

    @Override
    public void accept(Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> persist(persist);
            case Effect.Send send -> send(send);
            case Effect.Apply apply -> apply(apply);
            case Effect.Load load -> load(load);
            case Effect.ReadReady ready -> readsReady.add(ready);
            // Logs stay far below the snapshot threshold.
            case Effect.Snapshots task ->
                    throw new IllegalStateException(
                            "unexpected snapshot task during exploration: " + task);
            default -> {}
        }
    }

    private void persist(Effect.Persist effect) {
        wrote = true;
        unsynced.addLast(new Write(effect, new ArrayList<>()));
    }

    private void send(Effect.Send effect) {
        @Nullable Write last = unsynced.peekLast();
        if (effect.afterPersist() && last != null) {
            last.sends.add(effect);
        } else {
            transmit(effect);
        }
    }

    private void apply(Effect.Apply effect) {
        for (Entry entry : effect.entries()) {
            dispatched++;
            if (entry.index() != dispatched || dispatched > core.commitIndex()) {
                throw new Violation(id + " applies " + entry + " as entry " + dispatched);
            }
        }
        due.add(new Event.Applied(dispatched));
    }

    private void load(Effect.Load effect) {
        List<Entry> log = log();
        due.add(new Event.Loaded(effect.from(), log.subList((int) effect.from() - 1, log.size())));
    }
}
