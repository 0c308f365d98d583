package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StorageException;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds replicas from log records, and rejects records that no correct writer could have
 * produced.
 *
 * <p>Lost records can make a replica's whole state unknown (see {@link Doubt}). Its later records
 * are then skipped until a checkpoint restates it.
 */
final class Rebuilding {
    private final NodeId node;
    private final Replicas replicas;
    private final long firstSegment;
    private final TreeSet<Long> checkpoints = new TreeSet<>();
    private long segment;

    /** Caches the replica of the last record, which usually owns the next one too. */
    private @Nullable ReplicaLog latest;

    /** Whether the current segment's checkpoint has not ended yet. */
    private boolean inCheckpoint;

    private boolean checkpointIsWhole;

    /** Whether the end of the first segment's checkpoint was read or identified. */
    private boolean beginsWithCheckpoint;

    /** The groups with a REPLICA record in the current checkpoint. */
    private final TreeSet<Long> saidHere = new TreeSet<>();

    /** The groups built from the current checkpoint, whose records there are not redundant. */
    private final TreeSet<Long> builtHere = new TreeSet<>();

    /** The groups that the current checkpoint lists as lost except for their key. */
    private final TreeMap<Long, Loss> keysHere = new TreeMap<>();

    /** The groups whose REPLICA record in the current checkpoint is lost. */
    private final TreeSet<Long> lostHere = new TreeSet<>();

    Rebuilding(NodeId node, Replicas replicas, long firstSegment) {
        this.node = node;
        this.replicas = replicas;
        this.firstSegment = firstSegment;
    }

    NavigableSet<Long> checkpoints() {
        return checkpoints;
    }

    /** Sets the segment that the following records belong to. */
    void in(long sequence) {
        if (sequence != segment) {
            segment = sequence;
            inCheckpoint = sequence > 1;
            checkpointIsWhole = true;
            saidHere.clear();
            builtHere.clear();
            lostHere.clear();
            keysHere.clear();
        }
    }

    /** Returns whether the last segment's checkpoint is incomplete. */
    boolean endsInCheckpoint() {
        return inCheckpoint;
    }

    void record(RecordHead head, ByteBuffer body, long place) throws Damage, StorageException {
        if (head.kind() == RecordKind.REPLICA) {
            replica(head, body);
        } else if (head.kind() == RecordKind.CHECKPOINT_END) {
            checkpointEnd(head);
        } else if (head.kind() == RecordKind.LOST) {
            lostBefore(head);
        } else if (!isUnsure(head.group())) {
            apply(head, body, place);
            if (body.hasRemaining()) {
                throw new Damage(body.remaining() + " unexpected bytes at the end of " + head);
            }
        }
    }

    private void apply(RecordHead head, ByteBuffer body, long place)
            throws Damage, StorageException {
        ReplicaLog replica = known(head);
        switch (head.kind()) {
            case FOUNDING -> {
                replica.setFounding(Bodies.founding(body));
                replica.doubt().foundingIsKnown();
            }
            case HARD_STATE -> {
                HardState next = new HardState(head.term(), Bodies.vote(body), body.getLong());
                demand(ReplicaLog.refusal(replica.hardState(), next));
                replica.setHardState(next);
                replica.doubt().hardStateIsKnown();
            }
            case TRUNCATE -> {
                demand(replica.refusal(head.index()));
                replica.truncate(head.index());
            }
            case BASE -> {
                LogPosition base = new LogPosition(head.term(), head.index());
                demand(replica.refusal(replica.index().last(), base));
                replica.moveBase(base);
            }
            case ENTRY -> {
                // By Log Matching, an entry at a position already in the log is a copy.
                if (replica.index().contains(head.term(), head.index())) {
                    replica.index().relocate(head.index(), place, head.length());
                    replica.doubt().entryIsKnown(head.index());
                } else {
                    demandNext(replica, head);
                    replica.index().add(head.term(), place, head.length());
                }
                entry(replica, head, body);
            }
            case REPLICA, CHECKPOINT_END, LOST -> throw new AssertionError(head);
        }
    }

    /** Handles a corrupt record that is known only from the batch directory. */
    void lost(RecordHead head, Loss why) throws Damage, StorageException {
        long key = head.group();
        if (head.kind() == RecordKind.CHECKPOINT_END) {
            checkpointEnd(head); // it has no body
            return;
        }
        if (head.kind() == RecordKind.LOST) {
            lostBefore(head);
            return;
        }
        checkpointIsWhole &= !inCheckpoint;
        if (isUnsure(key)) {
            return;
        }
        ReplicaLog replica = find(key);
        boolean isRepeated = inCheckpoint && segment > firstSegment && !builtHere.contains(key);
        switch (head.kind()) {
            case TRUNCATE, BASE -> apply(head, ByteBuffer.allocate(0), 0);
            case ENTRY -> lostEntry(known(head), head, why);
            case HARD_STATE -> {
                if (!isRepeated) {
                    HardState before = known(head).hardState();
                    demand(
                            head.term() >= before.term()
                                    ? null
                                    : "the hard state's term would go back");
                    if (head.term() > before.term()) {
                        known(head).setHardState(before.withTerm(head.term()));
                    }
                    known(head).doubt().hardState(why);
                }
            }
            case FOUNDING -> {
                if (!isRepeated) {
                    known(head).doubt().founding(why);
                }
            }
            case REPLICA -> {
                if (replica == null) {
                    replicas.lost(key, why);
                } else {
                    lostHere.add(key);
                }
            }
            case CHECKPOINT_END, LOST -> throw new AssertionError(head);
        }
    }

    private static void lostEntry(ReplicaLog replica, RecordHead head, Loss why) throws Damage {
        if (!replica.index().contains(head.term(), head.index())) {
            demandNext(replica, head);
            replica.index().add(head.term(), Place.LOST, head.length());
        } else if (!replica.index().isLost(head.index())) {
            return; // only a copy is lost
        }
        replica.doubt().entry(head, why);
    }

    private static void demandNext(ReplicaLog replica, RecordHead head) throws Damage {
        demand(
                ReplicaLog.refusal(
                        replica.index().last(), replica.hardState(), head.term(), head.index()));
    }

    void lostUnknown(Loss why) {
        checkpointIsWhole &= !inCheckpoint;
        replicas.lostUnknown(why);
    }

    /**
     * Finishes the replay.
     *
     * @param beforeFirst the loss to report for data that was in segments before the first
     * @return whether it is known which replicas those segments held
     */
    boolean end(Loss beforeFirst) {
        boolean isKnown = firstSegment == 1 || beginsWithCheckpoint || !checkpoints.isEmpty();
        if (!isKnown) {
            replicas.lostUnknown(beforeFirst); // no segment is freed before a checkpoint is durable
        }
        for (ReplicaLog replica : replicas.sorted()) {
            if (replica.index().lost().isEmpty()) {
                // any lost entries were dropped or repaired since
                replica.doubt().entriesAreKnown();
            } else {
                replica.doubt().entries(beforeFirst);
            }
        }
        return isKnown;
    }

    private @Nullable ReplicaLog find(long key) {
        if (latest == null || latest.key() != key) {
            latest = replicas.find(key);
        }
        return latest;
    }

    private boolean isUnsure(long key) {
        ReplicaLog replica = find(key);
        return replica == null ? replicas.mayHaveLost(key) : replica.doubt().isOfEverything();
    }

    private void checkpointEnd(RecordHead head) throws Damage {
        boolean afterDamage = (head.term() & RecordDraft.AFTER_DAMAGE) != 0;
        Loss others =
                (head.term() & RecordDraft.GROUPS_LOST) == 0 ? null : Replicas.OTHERS_SAID_BEFORE;
        if (checkpointIsWhole) {
            forgetThoseGivenUp(others != null);
            demand(
                    head.index() == replicas.size()
                            ? null
                            : "the checkpoint lists "
                                    + head.index()
                                    + " replicas, but the log has "
                                    + replicas.size());
            checkpoints.add(segment);
            replicas.allKnown(keysHere, others);
        } else if (others != null) {
            replicas.mayHaveOthers(others);
        }
        for (long key : lostHere) {
            ReplicaLog replica = find(key);
            if (afterDamage && replica != null) {
                // The lost record may have been a reset, so the old incarnation must not return.
                replica.doubt()
                        .everything(
                                new Loss(
                                        Fault.Code.LOG_CORRUPT,
                                        FileNames.segment(segment)
                                                + ": the checkpoint written after earlier corruption "
                                                + "is damaged",
                                        false));
            }
        }
        inCheckpoint = false;
        beginsWithCheckpoint |= segment == firstSegment;
    }

    /** Drops replicas that are readable now but were lost when the checkpoint was written. */
    private void forgetThoseGivenUp(boolean ofAnyKey) {
        for (ReplicaLog replica : replicas.sorted()) {
            boolean wasGivenUp = ofAnyKey || keysHere.containsKey(replica.key());
            if (wasGivenUp && !saidHere.contains(replica.key())) {
                replica.index().giveUp();
                replicas.remove(replica);
                latest = null;
            }
        }
    }

    private void lostBefore(RecordHead head) {
        if (head.term() == RecordDraft.REMOVED) {
            replicas.removed(head.group());
            latest = null;
            return;
        }
        replicas.keepForLost(head.index());
        if (head.group() == Replicas.ANY_KEY) {
            return; // also flagged in CHECKPOINT_END
        }
        keysHere.put(head.group(), Replicas.SAID_BEFORE);
        if (find(head.group()) == null) {
            replicas.lost(head.group(), Replicas.SAID_BEFORE);
        }
    }

    private void replica(RecordHead head, ByteBuffer body) throws Damage {
        ReplicaRecord reported = ReplicaRecord.read(head, body);
        if (body.hasRemaining()) {
            throw new Damage(body.remaining() + " unexpected bytes at the end of " + head);
        }
        if (inCheckpoint) {
            saidHere.add(head.group());
        }
        ReplicaLog replica = find(head.group());
        boolean wasReset =
                replica != null
                        && reported.resetReason() != null
                        && !reported.incarnation().equals(replica.id().incarnation());
        if (replica == null || wasReset || replica.doubt().isOfEverything()) {
            boolean describes =
                    replica != null
                            || replicas.mayHaveLost(head.group())
                            || (firstSegment > 1 && !checkpoints.contains(firstSegment));
            replica = made(reported, describes, replica);
            replicas.add(replica);
            latest = replica;
            builtHere.add(replica.key());
        }
        replica.setBeganAnew(reported.resetReason());
        if (replica.doubt().isOfEntries()) {
            replica.sawTimestamp(reported.lastTimestampMillis()); // may come from a lost entry
        }
        String expected = reported.summary(replica.lastTimestampMillis());
        if (!expected.equals(replica.summary())) {
            throw new Damage(
                    "group '"
                            + reported.group()
                            + "' is recorded as "
                            + expected
                            + ", but earlier records give "
                            + replica.summary());
        }
    }

    /**
     * @param describes whether the record may describe entries that were not replayed
     * @param before the replica as replayed so far, or null if there is none
     */
    private ReplicaLog made(
            ReplicaRecord reported, boolean describes, @Nullable ReplicaLog before) {
        ReplicaLog made =
                new ReplicaLog(
                        reported.group(),
                        new ReplicaId(node, reported.incarnation()),
                        describes
                                ? new EntryIndex(
                                        reported.base(),
                                        reported.terms(),
                                        reported.last(),
                                        replicas.live())
                                : new EntryIndex(reported.base(), replicas.live()));
        made.sawTimestamp(reported.lastTimestampMillis());
        if (before != null && before.id().equals(made.id())) {
            made.takePlaces(before);
            made.doubt().entriesLostWith(before.doubt());
            made.doubt().keepOnlyOf(made.index(), before.index());
        }
        if (before != null) {
            before.index().giveUp();
        }
        return made;
    }

    private static void entry(ReplicaLog replica, RecordHead head, ByteBuffer body)
            throws StorageException {
        int code = body.get();
        long timestampMillis = body.getLong();
        replica.sawTimestamp(timestampMillis);
        EntryKind kind;
        try {
            kind = EntryKind.ofCode(code);
        } catch (IllegalArgumentException e) {
            throw new StorageException(
                    new Fault(
                            Fault.Code.INCOMPATIBLE_VERSION,
                            "entry "
                                    + head.term()
                                    + ":"
                                    + head.index()
                                    + " of group '"
                                    + replica.group()
                                    + "': "
                                    + e.getMessage()
                                    + ". Nothing was changed. Open it with the version that wrote it."),
                    e);
        }
        if (kind == EntryKind.CONFIGURATION) {
            byte[] payload = new byte[body.remaining()];
            body.get(payload);
            replica.saw(
                    new Entry(
                            head.term(),
                            head.index(),
                            kind,
                            timestampMillis,
                            Payload.wrap(payload)));
        }
        body.position(body.limit());
    }

    private ReplicaLog known(RecordHead head) throws Damage {
        ReplicaLog replica = find(head.group());
        if (replica == null) {
            throw new Damage("no replica record precedes " + head);
        }
        return replica;
    }

    private static void demand(@Nullable String refusal) throws Damage {
        if (refusal != null) {
            throw new Damage(refusal);
        }
    }
}
