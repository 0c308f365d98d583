package dev.lockstep.raft.core.replication;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.CorruptEntries;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.snapshot.SnapshotFetcher;
import dev.lockstep.raft.core.snapshot.SnapshotRole;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.witness.WitnessReplication;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchEntry;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Repairs {@link CorruptEntries} with copies from peers, and serves such copies (protocol-aware
 * recovery, Alagappan et al., FAST'18). Any entry with the same index and term is identical,
 * committed or not.
 *
 * <p>A lost snapshot cannot be repaired with copies. It needs another snapshot from which this log
 * or the leader's continues.
 */
public final class LogRepair {
    private static final int MAX_REQUESTED = 16;
    private static final int MAX_PEER_REQUESTS = 64;
    private static final int ROUNDS_TO_READ_AGAIN = 8;

    private final Environment env;
    private final BootstrapState bootstrap;
    private final Outbox outbox;
    private final KnownLeader knownLeader;
    private final Configurations configurations;
    private final LogView log;
    private final CorruptEntries corrupt;
    private final SnapshotFetcher snapshotFetcher;
    private final SnapshotRole role;

    private long nextNanos;
    private int round;

    /** The number of copies outstanding in this round. */
    private int awaited;

    /** The requests of peers that wait for a load from disk. */
    private List<Wanted> wanted = List.of();

    private record Wanted(ReplicaId by, long index) {}

    public LogRepair(
            Environment env,
            BootstrapState bootstrap,
            Outbox outbox,
            KnownLeader knownLeader,
            Configurations configurations,
            LogView log,
            CorruptEntries corrupt,
            SnapshotFetcher snapshotFetcher,
            SnapshotRole role) {
        this.env = env;
        this.bootstrap = bootstrap;
        this.outbox = outbox;
        this.knownLeader = knownLeader;
        this.configurations = configurations;
        this.log = log;
        this.corrupt = corrupt;
        this.snapshotFetcher = snapshotFetcher;
        this.role = role;
        if (corrupt.exist()) {
            nextNanos = env.now();
        }
    }

    /** Schedules the repair of an entry that was found to be corrupt. */
    public void found(long index, Fault why) {
        if (corrupt.add(index, why)) {
            nextNanos = env.now();
        }
    }

    // ---- requesting copies ----

    public long deadlineNanos() {
        return corrupt.hasMissing() ? nextNanos : Environment.NO_DEADLINE;
    }

    /** Requests copies from the peers in rotation, and occasionally retries the local read. */
    public void requestCopies() {
        nextNanos = env.now() + env.heartbeatNanos();
        if (corrupt.lacksState()
                || knownLeader.replica() == null
                        && round % ROUNDS_TO_READ_AGAIN == ROUNDS_TO_READ_AGAIN - 1) {
            requestSnapshot(); // without a leader, no snapshot is offered for compacted entries
        }
        List<NodeId> others = List.copyOf(others());
        if (corrupt.pendingCopies() >= MAX_REQUESTED) {
            return; // the disk is slow or full; do not accumulate copies in memory
        }
        awaited = 0;
        round++;
        for (long index : corrupt.missingInLog()) {
            if (++awaited > MAX_REQUESTED) {
                awaited = MAX_REQUESTED;
                return;
            }
            if (!others.isEmpty()) {
                outbox.send(
                        Outbox.anyOn(others.get(round % others.size())),
                        new FetchEntry(log.positionAt(index)));
            }
            if (round % ROUNDS_TO_READ_AGAIN == 0) {
                outbox.add(new Effect.Load(index, 1)); // the read error may be transient
            }
        }
    }

    /**
     * Requests a snapshot from the leader, or from any full member: an election may need this
     * replica.
     */
    private void requestSnapshot() {
        List<ReplicaId> holders = new ArrayList<>(configurations.membership().replicas());
        holders.removeIf(member -> member.equals(env.self()) || member.isWitness());
        ReplicaId holder = knownLeader.replica();
        if (holder == null && !holders.isEmpty()) {
            holder = holders.get(env.random().nextInt(holders.size()));
        }
        if (holder != null) {
            snapshotFetcher.want(holder, holder, corrupt.firstMissing());
        }
    }

    private SortedSet<NodeId> others() {
        TreeSet<NodeId> nodes = new TreeSet<>(bootstrap.initialNodes());
        for (ReplicaId replica : configurations.membership().replicas()) {
            nodes.add(replica.node());
        }
        ReplicaId leader = knownLeader.replica();
        if (leader != null) {
            nodes.add(leader.node()); // the corrupt entry may be the configuration
        }
        nodes.remove(env.self().node());
        return nodes;
    }

    public void onCopy(EntryCopy message) {
        Entry entry = message.entry();
        boolean isAsked =
                corrupt.isMissing(entry.index())
                        && entry.index() > log.base().index()
                        && log.holds(entry.position());
        boolean isUnderstood =
                entry.kind() != EntryKind.CONFIGURATION || Configurations.refusal(entry) == null;
        boolean isOfOwnKind =
                entry.kind() == EntryKind.CONFIGURATION
                        || WitnessReplication.isPosition(entry) == env.self().isWitness();
        if (!isAsked || !isUnderstood || !isOfOwnKind) {
            return;
        }
        corrupt.addCopy(entry);
        awaited--;
        log.repaired(entry);
    }

    /**
     * Records that the copies up to a sequence number are durable.
     *
     * @return whether an entry was repaired
     */
    public boolean durable(long count) {
        boolean any = corrupt.copiesPersisted(count);
        if (any && corrupt.pendingCopies() == 0 && awaited <= 0) {
            nextNanos = env.now(); // this round is complete, so start the next
        }
        return any;
    }

    // ---- serving copies ----

    public void onFetch(ReplicaId from, FetchEntry request) {
        long index = request.position().index();
        if (index <= log.base().index()) {
            role.offerSnapshot(from); // only a snapshot covers it
        } else if (!log.holds(request.position()) || corrupt.contains(index)) {
            return;
        } else if (log.caches(index)) {
            sendCopy(from, log.cached(index));
        } else if (wanted.size() < MAX_PEER_REQUESTS) {
            if (wanted.isEmpty()) {
                wanted = new ArrayList<>(); // allocated on use, to keep idle groups small
            }
            wanted.add(new Wanted(from, index));
            outbox.add(new Effect.Load(index, 1));
        }
    }

    /** A witness neither receives nor supplies payloads. */
    private void sendCopy(ReplicaId to, Entry entry) {
        if (to.isWitness()) {
            outbox.send(to, new EntryCopy(entry.forWitness()));
        } else if (!WitnessReplication.isPosition(entry)) {
            outbox.send(to, new EntryCopy(entry));
        }
    }

    /**
     * Handles entries loaded from disk.
     *
     * @param entries the entries, or none if the load failed
     * @return whether an entry thought to be corrupt was readable
     */
    public boolean onLoaded(long from, List<Entry> entries) {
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
        return !entries.isEmpty() && corrupt.markReadable(from);
    }
}
