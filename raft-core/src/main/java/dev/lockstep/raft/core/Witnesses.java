package dev.lockstep.raft.core;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides how much of the log the leader sends to witnesses.
 *
 * <p>A witness votes only for a log as up to date as its own, but cannot supply entries. A position that no live full replica has would therefore block every election. While the full voters commit by themselves, witnesses receive only committed positions, so every live majority contains a full replica that can win.
 *
 * <p>If an entry has waited an election timeout for a majority made of full replicas while a quorum still responds, the group <em>runs on the witness</em>. A position is then sent once the leader and enough other full replicas have persisted it for the witnesses to complete a quorum. Until more full replicas catch up, those disks have the only copies. Entries of older terms are sent only with one of this term, because until then they can be overwritten (§3.6.2).
 */
final class Witnesses {
    private final RaftCore core;
    private final Followers followers;

    /**
     * The last index that witnesses may receive. It can decrease after a membership change.
     */
    private long limit;

    /**
     * The highest limit while commits needed witnesses.
     */
    private long told;

    /**
     * Whether commits depend on witnesses, or full replicas still lack entries committed that way.
     */
    private boolean running;

    /**
     * Whether witnesses receive uncommitted positions.
     */
    private boolean telling;

    /**
     * The index that a majority made of full replicas must reach in this round; 0 if it has everything.
     */
    private long awaited;

    private long awaitedSinceNanos;

    Witnesses(RaftCore core, Followers followers) {
        this.core = core;
        this.followers = followers;
    }

    /**
     * Returns whether commits depend on a witness.
     */
    boolean areNeeded() {
        return running;
    }

    /**
     * Returns the last index that may be sent to the follower now.
     */
    long end(Progress follower) {
        return follower.replica.isWitness() ? limit : core.log.lastIndex();
    }

    /**
     * Returns the entries in the form that the follower stores.
     */
    static List<Entry> kept(Progress follower, List<Entry> entries) {
        assert entries.stream().noneMatch(Witnesses::isPosition) : "the leader has entries without payloads: " + entries;
        if (!follower.replica.isWitness()) {
            return entries;
        }
        List<Entry> positions = new ArrayList<>(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            positions.add(entries.get(i).forWitness());
        }
        return positions;
    }

    static boolean isPosition(Entry entry) {
        return entry.kind() == EntryKind.POSITION;
    }

    /**
     * Recomputes the limit. Called before replicating, and at least once per heartbeat.
     */
    void look() {
        limit = core.commits.committed();
        if (!core.membership().hasWitnesses()) { // some may still be joining or leaving
            running = false;
            telling = false;
            awaited = 0;
            return;
        }
        watch(followers.reached(core.disk.durableIndex(), Witnesses::inFull));
        if (telling) {
            long held =
                    Math.min(
                            core.disk.durableIndex(),
                            followers.reached(core.disk.durableIndex(), Witnesses::orWitness));
            if (core.log.termAt(held) == core.term()) {
                limit = Math.max(limit, held);
            }
            told = Math.max(told, limit);
        }
    }

    /**
     * The match index for a quorum of full replicas only.
     */
    private static long inFull(Progress follower) {
        return follower.replica.isWitness() ? 0 : follower.match();
    }

    /**
     * The match index for a quorum that witnesses complete.
     */
    private static long orWitness(Progress follower) {
        return follower.replica.isWitness() ? Long.MAX_VALUE : follower.match();
    }

    /**
     * Starts or stops running on the witness.
     * @param full the highest index persisted by a majority made of full replicas
     */
    private void watch(long full) {
        long timeout = core.options.electionTimeout().toNanos();
        long waitedNanos = core.now() - awaitedSinceNanos;
        if (full >= awaited) {
            // Measured in rounds, as for a joining server (§4.2.1). Under load a full voter always
            // trails the witnesses, so keeping up is enough.
            telling = telling && full < told && waitedNanos >= timeout / 2;
            awaited = full < core.log.lastIndex() ? core.log.lastIndex() : 0;
            awaitedSinceNanos = core.now();
        } else if (!telling && waitedNanos >= timeout && followers.silenceNanos() < timeout / 2) {
            telling = true;
            awaited = core.log.lastIndex();
            awaitedSinceNanos = core.now();
        }
        running = telling || running && full < told;
    }
}
