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
 * Downloads a snapshot. One request is outstanding at a time and the next is sent once the chunk is stored, which provides flow control. Lost requests are retried when the leader repeats its offer. An interrupted download resumes from any replica with the same file; a different file starts from the beginning.
 */
final class SnapshotFetch {
    /**
     * The maximum wait, in election timeouts. Shorter than the time for which a source pins the file.
     */
    private static final int MOST_TIMEOUTS = 8;

    private final RaftCore core;

    /**
     * The replica last asked, or null if no request is outstanding.
     */
    private @Nullable ReplicaId source;

    /**
     * The replica that last offered a snapshot.
     */
    private @Nullable ReplicaId leader;

    private long askedNanos;

    /**
     * The number of consecutive requests without a response.
     */
    private int unanswered;

    /**
     * Twice the last response time, so that a slow chunk is not requested again.
     */
    private long slowNanos;

    /**
     * The partly downloaded file, or null.
     */
    private @Nullable SnapshotId id;

    /**
     * The number of bytes stored.
     */
    private long offset;

    private long atLeast;

    /**
     * The index of the last snapshot that arrived corrupt, or 0.
     */
    private long damagedIndex;

    /**
     * The lowest index to request, because no older snapshot seems to be intact.
     */
    private long wholeFrom;

    private boolean storing;

    SnapshotFetch(RaftCore core) {
        this.core = core;
    }

    /**
     * Returns whether no chunk is being stored and any request has timed out.
     */
    boolean isIdle() {
        return !storing && (source == null || core.now() - askedNanos >= patienceNanos());
    }

    private long patienceNanos() {
        return Math.max(core.options.electionTimeout().toNanos(), slowNanos);
    }

    private void expect(long nanos) {
        slowNanos = Math.min(nanos, MOST_TIMEOUTS * core.options.electionTimeout().toNanos());
    }

    /**
     * Handles an offer, which the leader repeats as long as necessary.
     */
    void onOffer(ReplicaId leader, InstallSnapshot offer) {
        want(leader, offer.source(), offer.base());
    }

    /**
     * Starts or retries a download. The caller repeats this until a snapshot arrives.
     * @param offering the leader, which is asked alternately with the named source
     * @param base the base of the leader's log; a snapshot before it or the local base is useless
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
        // The named source may be down; the leader always has a usable snapshot.
        ask(unanswered % 2 == 0 ? named : offering);
    }

    private void ask(ReplicaId whom) {
        source = whom;
        askedNanos = core.now();
        core.outbox.send(whom, new FetchSnapshot(atLeast, id, offset));
    }

    void onChunk(ReplicaId from, SnapshotChunk chunk) {
        if (storing || !core.disk.termIsDurable()) {
            return; // a stored snapshot must not have a later term than the durable one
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
        // Accept the chunk from any sender: the previous source may just be slow.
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
        if (unanswered != 1) { // otherwise the first source may still deliver the rest
            forget();
        }
        unanswered++; // alternates between the leader and the named source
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

    /**
     * Deletes a partial download if the log has caught up by other means.
     */
    void giveUpIfNotNeeded() {
        if (id != null && !storing && !core.snapshots.isNeeded(id.position())) {
            forget();
            source = null;
        }
    }

    /**
     * Ends a download that is complete or unusable.
     */
    void onEnd(SnapshotId ended) {
        storing = false;
        source = null;
        unanswered = 0;
        if (ended.equals(id)) {
            beginAnew();
        }
    }

    /**
     * Handles a corrupt file. The source may not know that its copy is corrupt, so the leader is asked next. If its copy is corrupt too, a newer snapshot is requested, which the leader then takes.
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
