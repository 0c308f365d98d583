package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import org.jspecify.annotations.Nullable;

/**
 * The receiving side of a transfer. One question is out at a time, and the next is asked when the
 * answer is on disk, so nobody is sent more than it can take. What is lost is asked for again when
 * the leader repeats its offer. After a break it goes on behind what it has, at whoever holds the
 * same file; another file starts afresh.
 */
final class SnapshotFetch {
    /** Less than a source keeps the file for who fetches it. */
    private static final int MOST_TIMEOUTS = 8;

    private final RaftCore core;

    /** Who was asked last; null while nobody is. */
    private @Nullable ReplicaId source;

    /** Who offered a snapshot last. */
    private @Nullable ReplicaId leader;

    private long askedNanos;

    /** How often in a row no answer came. */
    private int unanswered;

    /** Twice what the last answer took: one that is on its way needn't be sent again. */
    private long slowNanos;

    /** The file of which a part is here; null while there is none. */
    private @Nullable SnapshotId id;

    /** How much of it is here. */
    private long offset;

    private long atLeast;

    /** Where the last file that was damaged stands; 0 when none was. */
    private long damagedIndex;

    /** No snapshot before is asked for, since nobody seems to have a whole one. */
    private long wholeFrom;

    private boolean storing;

    SnapshotFetch(RaftCore core) {
        this.core = core;
    }

    /** Whether nothing comes, nor is waited for; who never answered isn't. */
    boolean isIdle() {
        return !storing && (source == null || core.now() - askedNanos >= patienceNanos());
    }

    private long patienceNanos() {
        return Math.max(core.options.electionTimeout().toNanos(), slowNanos);
    }

    private void expect(long nanos) {
        slowNanos = Math.min(nanos, MOST_TIMEOUTS * core.options.electionTimeout().toNanos());
    }

    /** The leader repeats this as long as it needs to. */
    void onOffer(ReplicaId leader, InstallSnapshot offer) {
        want(leader, offer.source(), offer.base());
    }

    /**
     * To be repeated until there is one.
     *
     * @param offering the leader, which is asked in turns with who was named
     * @param base where the leader's log begins: a snapshot below leads nowhere, nor does one below
     *     the own log's base
     */
    void want(ReplicaId offering, ReplicaId named, long base) {
        leader = offering;
        if (storing || (source != null && core.now() - askedNanos < patienceNanos())) {
            return;
        }
        if (source != null) {
            unanswered++;
            expect(2 * patienceNanos());
        }
        atLeast = Math.max(Math.max(base, core.log.base().index()), wholeFrom);
        if (id != null && id.position().index() < atLeast) {
            forget();
        }
        // Whoever the leader names may be gone; the leader itself has what it needs to go on.
        ask(unanswered % 2 == 0 ? named : offering);
    }

    private void ask(ReplicaId whom) {
        source = whom;
        askedNanos = core.now();
        core.outbox.send(whom, new FetchSnapshot(atLeast, id, offset));
    }

    void onChunk(ReplicaId from, SnapshotChunk chunk) {
        if (storing || !core.disk.termIsDurable()) {
            return; // no snapshot is stored here that is of a later term than this disk knows
        }
        SnapshotId theirs = chunk.id();
        if (theirs == null) {
            if (from.equals(source)) {
                nothingThere();
            }
            return;
        }
        boolean useful =
                theirs.position().index() >= atLeast && theirs.position().term() <= core.term();
        if (id == null && source != null && chunk.offset() == 0 && useful) {
            id = theirs;
        }
        // Whoever sends it: the one that was asked before may be slow, and is not to be in vain.
        if (theirs.equals(id) && chunk.offset() == offset) {
            if (unanswered == 0) {
                expect(2 * (core.now() - askedNanos));
            }
            unanswered = 0;
            source = from;
            storing = true;
            core.outbox.add(
                    new Effect.Snapshots(
                            new SnapshotTask.StoreChunk(theirs, offset, chunk.bytes())));
        }
    }

    private void nothingThere() {
        if (unanswered != 1) { // else it is the other's word, of whom the rest may still come
            forget();
        }
        unanswered++; // so that the next question goes to the other of leader and named source
        source = null;
    }

    void onStored(SnapshotEvent.Stored stored) {
        storing = false;
        if (!stored.id().equals(id) || source == null) {
            return;
        }
        offset = stored.bytes();
        giveUpIfNotNeeded();
        if (source != null) {
            ask(source);
        }
    }

    /** The log may have come another way, and what is here of the file takes room. */
    void giveUpIfNotNeeded() {
        if (id != null && !storing && !core.snapshots.isNeeded(id.position())) {
            forget();
            source = null;
        }
    }

    /** All of it is here, or it is of no use. */
    void onEnd(SnapshotId ended) {
        storing = false;
        source = null;
        unanswered = 0;
        if (ended.equals(id)) {
            beginAnew();
        }
    }

    /**
     * It may have rotted where it came from, which nobody there notices. So the leader is asked for
     * its own; and if that is damaged too, for a newer one, which it takes then.
     */
    void onDamaged(SnapshotId damaged) {
        boolean isLeaders = source != null && source.equals(leader);
        onEnd(damaged);
        unanswered = 1;
        long index = damaged.position().index();
        if (index == damagedIndex && isLeaders) {
            wholeFrom = index + 1;
        }
        damagedIndex = index;
    }

    private void forget() {
        if (id != null) {
            beginAnew();
            core.outbox.add(new Effect.Snapshots(new SnapshotTask.Abandon()));
        }
    }

    private void beginAnew() {
        id = null;
        offset = 0;
    }
}
