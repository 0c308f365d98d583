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
 * Repairs {@link CorruptEntries} with copies from peers, and serves such copies (protocol-aware recovery, Alagappan et al., FAST'18). Any entry with the same index and term is identical, committed or not.
 *
 * <p>A lost snapshot cannot be repaired with copies. It needs another snapshot from which this log or the leader's continues.
 */
final class Repair {
    private static final int MOST_ASKED = 16;
    private static final int MOST_WANTED = 64;
    private static final int ROUNDS_TO_READ_AGAIN = 8;
    private static final long FIRST_INDEX = 1;

    private final RaftCore core;

    /**
     * The indexes for which no copy has arrived. There may be very many.
     */
    private final TreeSet<Long> missing = new TreeSet<>();

    /**
     * The sequence numbers of copies that are not durable yet, by index; about one round's worth.
     */
    private final TreeMap<Long, Long> copied = new TreeMap<>();

    /**
     * The copies not yet submitted to storage.
     */
    private final List<Entry> copies = new ArrayList<>();

    /**
     * The sequence number of the last copy received.
     */
    private long came;

    /**
     * The sequence number of the last copy submitted to storage.
     */
    private long handed;

    private @Nullable Fault fault;
    private long nextNanos;
    private int round;

    /**
     * The number of copies outstanding in this round.
     */
    private int awaited;

    /**
     * The requests of peers that wait for a load from disk.
     */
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

    /**
     * Returns the last index before the first corrupt entry, or {@link Long#MAX_VALUE}.
     */
    long soundUpTo() {
        long first = missing.isEmpty() ? Long.MAX_VALUE : missing.first() - 1;
        return copied.isEmpty() ? first : Math.min(first, copied.firstKey() - 1);
    }

    /**
     * Returns whether the snapshot that precedes the log is lost.
     */
    boolean lacksState() {
        return !missing.isEmpty() && missing.first() <= core.log.base().index();
    }

    /**
     * Returns a description of the corruption, or null if there is none.
     */
    @Nullable Fault fault() {
        return fault;
    }

    /**
     * Schedules the repair of an entry that was found to be corrupt.
     */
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

    /**
     * Discards the corrupt entries that a snapshot now covers.
     */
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

    // ---- requesting copies ----

    long deadlineNanos() {
        return missing.isEmpty() ? RaftCore.NO_DEADLINE : nextNanos;
    }

    /**
     * Requests copies from the peers in rotation, and occasionally retries the local read.
     */
    void ask() {
        nextNanos = core.now() + core.options.heartbeatInterval().toNanos();
        if (lacksState()
                || core.leader() == null
                        && round % ROUNDS_TO_READ_AGAIN == ROUNDS_TO_READ_AGAIN - 1) {
            askForState(); // without a leader, no snapshot is offered for compacted entries
        }
        List<NodeId> others = List.copyOf(others());
        if (copied.size() >= MOST_ASKED) {
            return; // the disk is slow or full; do not accumulate copies in memory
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
                core.outbox.add(new Effect.Load(index, 1)); // the read error may be transient
            }
        }
    }

    /**
     * Requests a snapshot from the leader, or from any full member: an election may need this replica.
     */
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
            nodes.add(leader.node()); // the corrupt entry may be the configuration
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


    /**
     * Returns the copies not yet submitted to storage, and marks them as submitted.
     */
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

    /**
     * Marks the entries as missing again after storage rejected their copies.
     */
    void copiesRefused() {
        copies.clear();
        missing.addAll(copied.keySet());
        copied.clear();
    }

    /**
     * Records that the copies up to a sequence number are durable.
     * @return whether an entry was repaired
     */
    boolean durable(long count) {
        boolean any = copied.values().removeIf(copy -> copy <= count);
        if (any && copied.isEmpty() && awaited <= 0) {
            nextNanos = core.now(); // this round is complete, so start the next
        }
        endIfDone();
        return any;
    }

    // ---- serving copies ----

    void onFetch(ReplicaId from, FetchEntry request) {
        long index = request.position().index();
        if (index <= core.log.base().index()) {
            core.behaviour().onTooOld(from); // only a snapshot covers it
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

    /**
     * A witness neither receives nor supplies payloads.
     */
    private void sendCopy(ReplicaId to, Entry entry) {
        if (to.isWitness()) {
            core.outbox.send(to, new EntryCopy(entry.forWitness()));
        } else if (!Witnesses.isPosition(entry)) {
            core.outbox.send(to, new EntryCopy(entry));
        }
    }

    /**
     * Handles entries loaded from disk.
     * @param entries the entries, or none if the load failed
     * @return whether an entry thought to be corrupt was readable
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
        // The checksum matched, so the earlier read error was transient.
        boolean isThere = !entries.isEmpty() && missing.remove(from);
        endIfDone();
        return isThere;
    }
}
