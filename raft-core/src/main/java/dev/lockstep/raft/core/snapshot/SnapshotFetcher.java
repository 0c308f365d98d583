package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import org.jspecify.annotations.Nullable;

/**
 * Downloads a snapshot. One request is outstanding at a time and the next is sent once the chunk is
 * stored, which provides flow control. Lost requests are retried when the leader repeats its offer.
 * An interrupted download resumes from any replica with the same file; a different file starts from
 * the beginning.
 */
public final class SnapshotFetcher {
    /**
     * The maximum wait, in election timeouts. Shorter than the time for which a source pins the
     * file.
     */
    private static final int MAX_TIMEOUTS = 8;

    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final LogView log;
    private final SnapshotCatalog snapshots;

    /** The replica last asked, or null if no request is outstanding. */
    private @Nullable ReplicaId source;

    /** The replica that last offered a snapshot. */
    private @Nullable ReplicaId leader;

    private long askedNanos;

    /** The number of consecutive requests without a response. */
    private int unanswered;

    /** Twice the last response time, so that a slow chunk is not requested again. */
    private long slowNanos;

    /** The partly downloaded file, or null. */
    private @Nullable SnapshotId id;

    /** The number of bytes stored. */
    private long offset;

    private long atLeast;

    /** The index of the last snapshot that arrived corrupt, or 0. */
    private long corruptIndex;

    /** The lowest index to request, because no older snapshot seems to be intact. */
    private long intactFrom;

    private boolean storing;

    public SnapshotFetcher(
            Environment env,
            TermState terms,
            Outbox outbox,
            LogView log,
            SnapshotCatalog snapshots) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.log = log;
        this.snapshots = snapshots;
    }

    /** Returns whether no chunk is being stored and any request has timed out. */
    public boolean isIdle() {
        return !storing && (source == null || env.now() - askedNanos >= timeoutNanos());
    }

    private long timeoutNanos() {
        return Math.max(env.electionTimeoutNanos(), slowNanos);
    }

    private void expect(long nanos) {
        slowNanos = Math.min(nanos, MAX_TIMEOUTS * env.electionTimeoutNanos());
    }

    /** Handles an offer, which the leader repeats as long as necessary. */
    public void onOffer(ReplicaId leader, InstallSnapshot offer) {
        want(leader, offer.source(), offer.base());
    }

    /**
     * Starts or retries a download. The caller repeats this until a snapshot arrives.
     *
     * @param offering the leader, which is asked alternately with the named source
     * @param base the base of the leader's log; a snapshot before it or the local base is useless
     */
    public void want(ReplicaId offering, ReplicaId named, long base) {
        leader = offering;
        if (storing || (source != null && env.now() - askedNanos < timeoutNanos())) {
            return;
        }
        if (source != null) {
            unanswered++;
            expect(2 * timeoutNanos());
        }
        atLeast = Math.max(Math.max(base, log.base().index()), intactFrom);
        if (id != null && id.position().index() < atLeast) {
            forget();
        }
        // The named source may be down; the leader always has a usable snapshot.
        ask(unanswered % 2 == 0 ? named : offering);
    }

    private void ask(ReplicaId whom) {
        source = whom;
        askedNanos = env.now();
        outbox.send(whom, new FetchSnapshot(atLeast, id, offset));
    }

    public void onChunk(ReplicaId from, SnapshotChunk chunk) {
        if (storing || !terms.isDurable()) {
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
                theirs.position().index() >= atLeast && theirs.position().term() <= terms.current();
        if (id == null && source != null && chunk.offset() == 0 && useful) {
            id = theirs;
        }
        // Accept the chunk from any sender: the previous source may just be slow.
        if (theirs.equals(id) && chunk.offset() == offset) {
            if (unanswered == 0) {
                expect(2 * (env.now() - askedNanos));
            }
            unanswered = 0;
            source = from;
            storing = true;
            outbox.add(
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

    public void onStored(SnapshotEvent.Stored stored) {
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

    /** Deletes a partial download if the log has caught up by other means. */
    public void giveUpIfNotNeeded() {
        if (id != null && !storing && !snapshots.isNeeded(id.position())) {
            forget();
            source = null;
        }
    }

    /** Ends a download that is complete or unusable. */
    public void onEnd(SnapshotId ended) {
        storing = false;
        source = null;
        unanswered = 0;
        if (ended.equals(id)) {
            reset();
        }
    }

    /**
     * Handles a corrupt file. The source may not know that its copy is corrupt, so the leader is
     * asked next. If its copy is corrupt too, a newer snapshot is requested, which the leader then
     * takes.
     */
    public void onCorrupt(SnapshotId damaged) {
        boolean isLeaders = source != null && source.equals(leader);
        onEnd(damaged);
        unanswered = 1;
        long index = damaged.position().index();
        if (index == corruptIndex && isLeaders) {
            intactFrom = index + 1;
        }
        corruptIndex = index;
    }

    private void forget() {
        if (id != null) {
            reset();
            outbox.add(new Effect.Snapshots(new SnapshotTask.Abandon()));
        }
    }

    private void reset() {
        id = null;
        offset = 0;
    }
}
