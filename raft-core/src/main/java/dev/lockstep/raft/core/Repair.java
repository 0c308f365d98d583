package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchEntry;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The entries of this log that its own disk has damaged, while their positions are known
 * (protocol-aware recovery, Alagappan et al., FAST'18).
 *
 * <p>A replica with such entries still votes, since that takes positions only. It doesn't campaign,
 * and acknowledges, commits and applies only what is before the first of them. It asks its peers
 * for copies: whoever holds an entry of that index and term, committed or not, holds the same one.
 * It never drops them itself; a leader of a later term may, as any entry that is in conflict.
 *
 * <p>A snapshot that the log begins behind is damaged in the same way as the entries that it stood
 * for: the first of them is in the list for all. No copy makes that good, but another snapshot that
 * this log, or the leader's, leads on from.
 */
final class Repair {
    private static final int MOST_ASKED = 16;
    private static final int MOST_WANTED = 64;
    private static final int ROUNDS_TO_READ_AGAIN = 8;
    private static final long FIRST_INDEX = 1;

    private final RaftCore core;

    /** The indexes for which no copy has come. There may be very many. */
    private final TreeSet<Long> missing = new TreeSet<>();

    /**
     * By index, the number of the copy that came for it and isn't durable yet; a round's at most.
     */
    private final TreeMap<Long, Long> copied = new TreeMap<>();

    /** What came, to be given to the disk. */
    private final List<Entry> copies = new ArrayList<>();

    /** Counts the copies that came. */
    private long came;

    /** The last copy that the disk was given. */
    private long handed;

    private @Nullable Fault fault;
    private long nextNanos;
    private int round;

    /** How many copies of this round haven't come. */
    private int awaited;

    /** What others wait for, which is being read from this disk. */
    private final List<Wanted> wanted = new ArrayList<>();

    private record Wanted(ReplicaId by, long index) {}

    Repair(RaftCore core, RecoveredReplica recovered, long nowNanos) {
        this.core = core;
        for (LogPosition position : recovered.damaged()) {
            missing.add(position.index());
        }
        if (recovered.lacksState()) {
            missing.add(FIRST_INDEX);
        }
        if (!missing.isEmpty()) {
            fault = recovered.damage();
            nextNanos = nowNanos;
        }
    }

    boolean isNeeded() {
        return !missing.isEmpty() || !copied.isEmpty();
    }

    /** The last index before the first damaged entry. */
    long soundUpTo() {
        long first = missing.isEmpty() ? Long.MAX_VALUE : missing.first() - 1;
        return copied.isEmpty() ? first : Math.min(first, copied.firstKey() - 1);
    }

    /** Whether the state is lost that the log begins behind. */
    boolean lacksState() {
        return !missing.isEmpty() && missing.first() <= core.log.base().index();
    }

    /** What is damaged, and what it means; null when nothing is. */
    @Nullable Fault fault() {
        return fault;
    }

    /** Another entry that the log holds turns out to be damaged. */
    void found(long index, Fault why) {
        if (!copied.containsKey(index) && missing.add(index)) {
            fault = fault == null ? why : fault;
            nextNanos = core.now();
        }
    }

    void truncatedFrom(long index) {
        missing.tailSet(index, true).clear();
        copied.tailMap(index, true).clear();
        copies.removeIf(copy -> copy.index() >= index);
        endIfDone();
    }

    /** A snapshot stands for what was before. */
    void forgetUpTo(long index) {
        missing.headSet(index, true).clear();
        copied.headMap(index, true).clear();
        copies.removeIf(copy -> copy.index() <= index);
        endIfDone();
    }

    private void endIfDone() {
        if (!isNeeded()) {
            fault = null;
        }
    }

    // ---- asking ----

    long deadlineNanos() {
        return missing.isEmpty() ? RaftCore.NO_DEADLINE : nextNanos;
    }

    /** Asks one of the others, each time another one, and now and then the own disk again. */
    void ask() {
        nextNanos = core.now() + core.options.heartbeatInterval().toNanos();
        if (lacksState()
                || core.leader() == null
                        && round % ROUNDS_TO_READ_AGAIN == ROUNDS_TO_READ_AGAIN - 1) {
            askForState(); // a leader offers it where others have cut the entry away
        }
        List<NodeId> others = List.copyOf(others());
        if (copied.size() >= MOST_ASKED) {
            return; // the disk is slow, or has no room, and memory isn't the place for a log
        }
        awaited = 0;
        round++;
        for (long index : missing.tailSet(core.log.base().index(), false)) {
            if (++awaited > MOST_ASKED) {
                awaited = MOST_ASKED;
                return;
            }
            if (!others.isEmpty()) {
                core.outbox.send(
                        FoundingRole.anyOn(others.get(round % others.size())),
                        new FetchEntry(core.log.positionAt(index)));
            }
            if (round % ROUNDS_TO_READ_AGAIN == 0) {
                core.outbox.add(new Effect.Load(index, 1)); // a read may fail for once only
            }
        }
    }

    /** Of the leader, or of anybody while there is none: it may take this replica to elect one. */
    private void askForState() {
        List<ReplicaId> holders = new ArrayList<>(core.membership().replicas());
        holders.removeIf(member -> member.equals(core.self) || member.isWitness());
        ReplicaId holder = core.leader();
        if (holder == null && !holders.isEmpty()) {
            holder = holders.get(core.random.nextInt(holders.size()));
        }
        if (holder != null) {
            core.snapshots.fetch.want(holder, holder, missing.first());
        }
    }

    private SortedSet<NodeId> others() {
        TreeSet<NodeId> nodes = new TreeSet<>(core.founding.initialNodes());
        for (ReplicaId replica : core.membership().replicas()) {
            nodes.add(replica.node());
        }
        ReplicaId leader = core.leader();
        if (leader != null) {
            nodes.add(leader.node()); // the configuration may be what is damaged
        }
        nodes.remove(core.self.node());
        return nodes;
    }

    void onCopy(EntryCopy message) {
        Entry entry = message.entry();
        boolean isAsked =
                missing.contains(entry.index())
                        && entry.index() > core.log.base().index()
                        && core.log.holds(entry.position());
        boolean isUnderstood =
                entry.kind() != EntryKind.CONFIGURATION || Configurations.refusal(entry) == null;
        boolean isOfOwnKind =
                entry.kind() == EntryKind.CONFIGURATION
                        || Witnesses.isPosition(entry) == core.self.isWitness();
        if (!isAsked || !isUnderstood || !isOfOwnKind) {
            return;
        }
        copies.add(entry);
        missing.remove(entry.index());
        copied.put(entry.index(), ++came);
        awaited--;
        core.log.repaired(entry);
    }

    // ---- the disk ----

    /** The copies that the disk hasn't been given yet. */
    List<Entry> takeCopies() {
        if (copies.isEmpty()) {
            return List.of();
        }
        List<Entry> taken = List.copyOf(copies);
        handed = came;
        copies.clear();
        return taken;
    }

    long handed() {
        return handed;
    }

    /** The disk took none of the copies that aren't durable yet: others are asked for. */
    void copiesRefused() {
        copies.clear();
        missing.addAll(copied.keySet());
        copied.clear();
    }

    /**
     * The copies up to that number are durable.
     *
     * @return whether that made good anything
     */
    boolean durable(long count) {
        boolean any = copied.values().removeIf(copy -> copy <= count);
        if (any && copied.isEmpty() && awaited <= 0) {
            nextNanos = core.now(); // all that was asked for is there, so the next may come
        }
        endIfDone();
        return any;
    }

    // ---- being asked ----

    void onFetch(ReplicaId from, FetchEntry request) {
        long index = request.position().index();
        if (index <= core.log.base().index()) {
            core.behaviour().onTooOld(from); // only a snapshot holds it
        } else if (!core.log.holds(request.position())
                || missing.contains(index)
                || copied.containsKey(index)) {
            return;
        } else if (core.log.caches(index)) {
            sendCopy(from, core.log.cached(index));
        } else if (wanted.size() < MOST_WANTED) {
            wanted.add(new Wanted(from, index));
            core.outbox.add(new Effect.Load(index, 1));
        }
    }

    /** As that kind of replica holds it: a witness has no payload, and has none to give. */
    private void sendCopy(ReplicaId to, Entry entry) {
        if (to.isWitness()) {
            core.outbox.send(to, new EntryCopy(entry.forWitness()));
        } else if (!Witnesses.isPosition(entry)) {
            core.outbox.send(to, new EntryCopy(entry));
        }
    }

    /**
     * @param entries what was read from there on; none when that failed
     * @return whether that made good anything
     */
    boolean onLoaded(long from, List<Entry> entries) {
        for (Iterator<Wanted> each = wanted.iterator(); each.hasNext(); ) {
            Wanted next = each.next();
            if (next.index() == from) {
                each.remove();
                if (!entries.isEmpty()) {
                    sendCopy(next.by(), entries.get(0));
                }
            }
        }
        // Whole, as its checksum says: the disk has failed to read it, and has it.
        boolean isThere = !entries.isEmpty() && missing.remove(from);
        endIfDone();
        return isThere;
    }
}
