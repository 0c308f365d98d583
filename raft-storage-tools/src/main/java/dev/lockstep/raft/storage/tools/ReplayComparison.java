package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Entry;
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
    /** Bounds the comparisons of whole states in one pass, whose cost grows with the state. */
    private static final int SAMPLES = 256;

    private final ReplayedReplica<C, R> first;
    private final ReplayedReplica<?, ?> second;

    ReplayComparison(ReplayedReplica<C, R> first, ReplayedReplica<?, ?> second) {
        this.first = first;
        this.second = second;
    }

    @Nullable ReplayDifference<C, R> find() throws IOException {
        long from = Math.max(first.source().starts().first(), second.source().starts().first());
        long to = Math.min(first.source().lastIndex(), second.source().lastIndex());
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
        return found;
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
                String state = StateDifference.ofMachines(reference, kept);
                return state == null
                        ? null
                        : new ReplayDifference<>(
                                Kind.SNAPSHOT,
                                Objects.requireNonNullElse(
                                                halted.source().starts().lower(index), 0L)
                                        + 1,
                                index,
                                null,
                                halted
                                        + " did not halt with the replayed state: its host ran other code, apply is not deterministic, or a query changed the state. Here, "
                                        + state);
            }
        }
    }

    private @Nullable ReplayDifference<C, R> inLogs(long from, long to) throws IOException {
        String atStart = reloadAt(from);
        if (atStart != null) {
            return from == 0
                    ? new ReplayDifference<>(Kind.STATE, 0, 0, null, "initially, " + atStart)
                    : new ReplayDifference<>(
                            Kind.BEFORE_LOG,
                            1,
                            from,
                            null,
                            "the replicas already differ at the first index that both can reach."
                                    + " An older backup may show where this began. Here, "
                                    + atStart);
        }
        ReplayDifference<C, R> found = scan(to);
        while (found != null
                && found.earliestIndex() < found.index()
                && (found.kind() == Kind.STATE || found.kind() == Kind.RESULT)) {
            ReplayDifference<C, R> closer =
                    reloadAt(found.earliestIndex() - 1) == null ? scan(found.index()) : null;
            if (closer == null) {
                break; // the state machine does not repeat itself, so only the interval is known
            }
            found = closer;
        }
        return found;
    }

    private @Nullable String reloadAt(long index) throws IOException {
        first.reloadAt(index);
        second.reloadAt(index);
        return StateDifference.between(first, second);
    }

    /** Compares from the current index, at which the states are equal. */
    private @Nullable ReplayDifference<C, R> scan(long to) throws IOException {
        long equalAt = first.index();
        long stride = Math.max(1, (to - equalAt) / SAMPLES);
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
                String state = StateDifference.between(first, second);
                if (state != null) {
                    return new ReplayDifference<>(Kind.STATE, equalAt + 1, index, cause, state);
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
        String state = reloadAt(equalAt);
        return state == null
                ? scan(index - 1)
                : new ReplayDifference<>(Kind.STATE, Math.min(1, equalAt), equalAt, null, state);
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
            suspect = StateDifference.between(first, second) == null ? second : first;
            second.load(index);
        }
        String state = StateDifference.between(first, second);
        if (state == null) {
            return null;
        }
        return new ReplayDifference<>(
                Kind.SNAPSHOT,
                Objects.requireNonNullElse(suspect.source().starts().lower(index), 0L) + 1,
                index,
                null,
                "the snapshot in "
                        + suspect
                        + " is not the replayed state: its host ran other code, apply is not"
                        + " deterministic, or restore loses something. Here, "
                        + state);
    }

    private static boolean hasSnapshot(ReplayedReplica<?, ?> replica, long index) {
        return replica.source().starts().contains(index);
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
