package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.storage.tools.ReplayDifference.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first difference between two replays.
 *
 * <p>Deterministic code gives both the same state, whatever their hosts did. Only a snapshot
 * records what a host computed, so each replay switches to its own snapshots as it reaches them.
 */
final class ReplayComparison<C, R> {
    /**
     * The comparisons of whole states in one pass. Each can cost as much as replaying half of a log
     * that only adds to the state.
     */
    private static final int SAMPLES = 8;

    /** A log up to this length is compared at every index. */
    private static final int SHORT_LOG_ENTRIES = 256;

    private final ReplayedReplica<C, R> first;
    private final ReplayedReplica<?, ?> second;

    ReplayComparison(ReplayedReplica<C, R> first, ReplayedReplica<?, ?> second) {
        this.first = first;
        this.second = second;
    }

    @Nullable ReplayDifference<C, R> find() throws IOException {
        long from = Math.max(first.starts().first(), second.starts().first());
        long to = Math.min(first.source().lastIndex(), second.source().lastIndex());
        ReplayedReplica<?, ?> ahead = first.starts().first() == from ? first : second;
        ReplayedReplica<?, ?> behind = ahead == first ? second : first;
        if (ahead.startsFromStore()
                && joinIndex(behind, ahead) <= behind.source().lastIndex()
                && (from > to || !haveSameLogAt(from))) {
            return atStore(behind, ahead);
        }
        if (from > to && behind.startsFromStore() && behind.source().hasDiverged()) {
            ReplayDifference<C, R> apart = atDifferentIndexes(behind, ahead);
            if (apart != null) {
                return apart;
            }
        }
        ReplayDifference<C, R> found = from > to ? null : inLogs(from, to);
        // The log of a leader that halted often ends with entries that were never committed.
        if (found == null || found.kind() == Kind.ENTRY) {
            for (ReplayedReplica<?, ?> replica : List.of(first, second)) {
                ReplayDifference<C, R> kept = inDivergedState(replica);
                if (kept != null && (found == null || kept.index() < found.index())) {
                    found = kept;
                }
            }
        }
        if (found == null && from > to) {
            throw new IllegalArgumentException(
                    "the replicas have no index in common: one ends at "
                            + to
                            + ", and the other starts at "
                            + from
                            + ". Use data from about the same time.");
        }
        if (found == null && StateDifference.isSameRelease(first, second)) {
            requireDivergedStore(first, second);
            requireDivergedStore(second, first);
        }
        return found;
    }

    /** Refuses a diverged replica without its store, because its replay would seem healthy. */
    private static void requireDivergedStore(
            ReplayedReplica<?, ?> halted, ReplayedReplica<?, ?> other) throws IOException {
        if (halted.machine() instanceof DurableStateMachine
                && halted.source().hasDiverged()
                && !halted.startsFromStore()
                && !(other.startsFromStore() && other.source().hasDiverged())) {
            throw new RefusedException(
                    "the replays agree, but the state with which "
                            + halted
                            + " diverged was not compared: only its store has it. Copy the store"
                            + " from the same host, and create that replay's state machine on the"
                            + " copy.");
        }
    }

    /** Returns the first index from which one replica can continue with the other's entries. */
    private static long joinIndex(ReplayedReplica<?, ?> behind, ReplayedReplica<?, ?> ahead) {
        return Math.max(
                Objects.requireNonNull(behind.starts().floor(ahead.starts().first())),
                ahead.source().baseIndex());
    }

    private boolean haveSameLogAt(long index) throws IOException {
        first.reloadAt(index);
        second.reloadAt(index);
        return haveSameLog();
    }

    private boolean haveSameLog() {
        StateHash one = first.libraryHash();
        StateHash other = second.libraryHash();
        return one == null || other == null || one.log() == other.log();
    }

    /**
     * Compares at the position of a store, which cannot go back. The other log ends earlier, or
     * with uncommitted entries, as when its replica has halted and the group has continued.
     */
    private @Nullable ReplayDifference<C, R> atStore(
            ReplayedReplica<?, ?> behind, ReplayedReplica<?, ?> ahead) throws IOException {
        long index = ahead.starts().first();
        long join = joinIndex(behind, ahead);
        behind.reloadAt(join);
        behind.follow(ahead.source(), index);
        ahead.reloadAt(index);
        if (!haveSameLog()) {
            return new ReplayDifference<>(
                    Kind.ENTRY,
                    Math.min(1, join),
                    join,
                    null,
                    "the logs differ, so the states cannot be compared. The end of one is"
                            + " uncommitted, or the replicas have different histories.");
        }
        StateDifference state = StateDifference.between(first, second);
        return state.exists() ? atFirstCommonIndex(index, state) : null;
    }

    /**
     * Compares states at different indexes, as the last resort if a store is known to differ and no
     * log connects them.
     */
    private @Nullable ReplayDifference<C, R> atDifferentIndexes(
            ReplayedReplica<?, ?> halted, ReplayedReplica<?, ?> later) throws IOException {
        halted.reloadAt(halted.starts().first());
        later.reloadAt(later.starts().first());
        StateDifference state = StateDifference.ofMachines(first, second);
        return !state.exists()
                ? null
                : new ReplayDifference<>(
                        Kind.BEFORE_LOG,
                        1,
                        later.index(),
                        null,
                        ("%s diverged by index %d, but %s starts at %d, so a"
                                        + " command in between may explain this difference. To be"
                                        + " sure, use an older backup, or a healthy host's"
                                        + " directory and store while its log still has those"
                                        + " commands. Here, %s")
                                .formatted(
                                        halted,
                                        halted.index(),
                                        later,
                                        later.index(),
                                        state.description()));
    }

    private ReplayDifference<C, R> atFirstCommonIndex(long index, StateDifference state) {
        ReplayedReplica<?, ?> stored = first.startsFromStore() ? first : second;
        ReplayedReplica<?, ?> other = stored == first ? second : first;
        if (stored.startsFromStore()
                && !other.startsFromStore()
                && stored.starts().first() == index
                && other.starts().first() < index) {
            return new ReplayDifference<>(
                    Kind.SNAPSHOT,
                    Objects.requireNonNull(other.starts().lower(index)) + 1,
                    index,
                    null,
                    "the store of "
                            + stored
                            + " is not the replayed state: its host ran other code, or apply is not"
                            + " deterministic. Here, "
                            + state.description());
        }
        return new ReplayDifference<>(
                Kind.BEFORE_LOG,
                1,
                index,
                null,
                "the replicas already differ at the first index that both can reach."
                        + " An older backup may show where this began. Here, "
                        + state.description());
    }

    /**
     * Compares the state with which a replica halted, if any, with the other replay. If that one's
     * log has been compacted since, the replica's own log serves instead.
     */
    private @Nullable ReplayDifference<C, R> inDivergedState(ReplayedReplica<?, ?> halted)
            throws IOException {
        try (InputStream file = halted.source().openDiverged()) {
            if (file == null || halted.machine() instanceof DurableStateMachine) {
                return null;
            }
            try (ReplayedReplica<?, ?> kept = halted.scratch("the diverged state in " + halted)) {
                kept.restore(file, kept.toString());
                long index = kept.index();
                ReplayedReplica<?, ?> other = halted == first ? second : first;
                ReplayedReplica<?, ?> reference = other.canReach(index) ? other : halted;
                if (!reference.canReach(index)) {
                    return null;
                }
                reference.reloadAt(index);
                StateDifference state = StateDifference.ofMachines(reference, kept);
                return !state.exists()
                        ? null
                        : new ReplayDifference<>(
                                Kind.SNAPSHOT,
                                Objects.requireNonNullElse(halted.starts().lower(index), 0L) + 1,
                                index,
                                null,
                                halted
                                        + " did not halt with the replayed state: its host ran"
                                        + " other code, apply is not deterministic, or a query"
                                        + " changed the state. Here, "
                                        + state.description());
            }
        }
    }

    private @Nullable ReplayDifference<C, R> inLogs(long from, long to) throws IOException {
        StateDifference atStart = reloadAt(from);
        if (atStart.exists()) {
            return from == 0
                    ? new ReplayDifference<>(
                            Kind.STATE, 0, 0, null, "initially, " + atStart.description())
                    : atFirstCommonIndex(from, atStart);
        }
        ReplayDifference<C, R> found =
                scan(to, to - from <= SHORT_LOG_ENTRIES ? SHORT_LOG_ENTRIES : SAMPLES);
        while (found != null
                && found.earliestIndex() < found.index()
                && (found.kind() == Kind.STATE || found.kind() == Kind.RESULT)) {
            ReplayDifference<C, R> closer =
                    reloadAt(found.earliestIndex() - 1).exists()
                            ? null
                            : scan(found.index(), SAMPLES);
            if (closer == null) {
                break; // the state machine does not repeat itself, so only the interval is known
            }
            found = closer;
        }
        return found;
    }

    private StateDifference reloadAt(long index) throws IOException {
        first.reloadAt(index);
        second.reloadAt(index);
        return StateDifference.between(first, second);
    }

    /** Compares from the current index, at which the states are equal. */
    private @Nullable ReplayDifference<C, R> scan(long to, int samples) throws IOException {
        long equalAt = first.index();
        long stride = Math.max(1, (to - equalAt) / samples);
        for (long index = equalAt + 1; index <= to; index++) {
            Entry one = first.read();
            Entry other = second.read();
            if (!one.equals(other)) {
                ReplayDifference<C, R> earlier = stateBefore(index, equalAt);
                return earlier != null ? earlier : differentEntries(one, other);
            }
            ReplayStep<C, R> step;
            ReplayStep<?, ?> otherStep;
            try {
                step = first.apply(one);
                otherStep = second.apply(other);
            } catch (ReplayException e) {
                ReplayDifference<C, R> earlier =
                        equalAt + 1 == index ? null : stateBefore(index, equalAt);
                if (earlier == null) {
                    throw e;
                }
                return earlier;
            }
            ReplayStep<C, R> cause = equalAt + 1 == index ? step : null;
            if (!sameOutcome(step, otherStep)) {
                String both = both(outcome(step), outcome(otherStep));
                return new ReplayDifference<>(Kind.RESULT, equalAt + 1, index, cause, both);
            }
            boolean stored = hasSnapshot(first, index) || hasSnapshot(second, index);
            if (stored || index == to || index - equalAt >= stride) {
                StateDifference state = StateDifference.between(first, second);
                if (state.exists()) {
                    return new ReplayDifference<>(
                            Kind.STATE, equalAt + 1, index, cause, state.description());
                }
                equalAt = index;
            }
            ReplayDifference<C, R> inSnapshot = stored ? switchToSnapshots(index) : null;
            if (inSnapshot != null) {
                return inSnapshot;
            }
        }
        return null;
    }

    /** Compares the states between the last sample and the entry that has ended a scan. */
    private @Nullable ReplayDifference<C, R> stateBefore(long index, long equalAt)
            throws IOException {
        StateDifference state = reloadAt(equalAt);
        return !state.exists()
                ? scan(index - 1, SAMPLES)
                : new ReplayDifference<>(
                        Kind.STATE, Math.min(1, equalAt), equalAt, null, state.description());
    }

    private ReplayDifference<C, R> differentEntries(Entry one, Entry other) {
        return new ReplayDifference<>(
                Kind.ENTRY,
                one.index(),
                one.index(),
                null,
                both(one.toString(), other.toString())
                        + ". At most one is committed, unless the histories differ.");
    }

    private @Nullable ReplayDifference<C, R> switchToSnapshots(long index) throws IOException {
        ReplayedReplica<?, ?> suspect = hasSnapshot(first, index) ? first : second;
        suspect.load(index);
        if (suspect == first && hasSnapshot(second, index)) {
            suspect = StateDifference.between(first, second).exists() ? first : second;
            second.load(index);
        }
        StateDifference state = StateDifference.between(first, second);
        if (!state.exists()) {
            return null;
        }
        return new ReplayDifference<>(
                Kind.SNAPSHOT,
                Objects.requireNonNullElse(suspect.starts().lower(index), 0L) + 1,
                index,
                null,
                "the snapshot in "
                        + suspect
                        + " is not the replayed state: its host ran other code, apply is not"
                        + " deterministic, or restore loses something. Here, "
                        + state.description());
    }

    private static boolean hasSnapshot(ReplayedReplica<?, ?> replica, long index) {
        return replica.starts().contains(index);
    }

    private static boolean sameOutcome(
            @Nullable ReplayStep<?, ?> one, @Nullable ReplayStep<?, ?> other) {
        return one == null || other == null
                ? one == null && other == null
                : one.hasSameResult(other) && one.events().equals(other.events());
    }

    private static String outcome(@Nullable ReplayStep<?, ?> step) {
        return step == null ? "no command to apply" : step.describeOutcome();
    }

    private String both(String one, String other) {
        return first + " has " + one + ", but " + second + " has " + other;
    }
}
