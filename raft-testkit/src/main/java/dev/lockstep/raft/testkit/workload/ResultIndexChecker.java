package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.engine.SimulationError;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks each result against the log index stamped on it.
 *
 * <p>A write's index must be after every index observed before the write began, and its result must
 * be that of the command at that index. A read must see exactly the state at its index, which must
 * cover:
 *
 * <ul>
 *   <li>for a linearizable read, everything observed before it began; together with log order this
 *       proves the history linearizable;
 *   <li>for a sequential read, the requested index;
 *   <li>for a bounded-staleness read, every write acknowledged more than the bound before it began.
 * </ul>
 */
public final class ResultIndexChecker {
    /** An upper bound on clock drift, as a fraction. */
    private static final double MOST_DRIFT = 0.002;

    /** A prepared query is checked after this many later ones, which bounds the open views. */
    private static final int PREPARED_QUERY_DELAY = 16;

    private long reached;
    private final List<Seen> seen = new ArrayList<>();

    /** The highest acknowledged index, by virtual time. */
    private final TreeMap<Long, Long> acknowledged = new TreeMap<>();

    /** For each replica, the indexes of its acknowledged writes, in submission order. */
    private final IdentityHashMap<RaftGroup, TreeMap<Long, Long>> writes = new IdentityHashMap<>();

    private long lastSequence;

    private record Seen(
            Payload question,
            ReadLevel level,
            Stamped answer,
            long reachedBefore,
            long startNanos) {}

    static boolean isLinearizable(ReadLevel level) {
        return ReadLevel.LINEARIZABLE.equals(level) || ReadLevel.LEASE.equals(level);
    }

    /** Returns the highest index of any completed write or linearizable read. */
    long reached() {
        return reached;
    }

    /**
     * Checks and records a write that was just acknowledged.
     *
     * @param reachedBefore the value of {@link #reached} when the write began
     * @param applied the state machine's result at that index, or null if nothing was applied there
     */
    void acknowledged(
            Stamped answer, long reachedBefore, @Nullable Payload applied, long nowNanos) {
        if (answer.index() <= reachedBefore || !Objects.equals(answer.answer(), applied)) {
            throw new SimulationError(
                    "a write that began after index "
                            + reachedBefore
                            + " was observed returned "
                            + answer
                            + "; expected a later index and the result applied there, "
                            + applied);
        }
        reached = Math.max(reached, answer.index());
        acknowledged.put(nowNanos, Math.max(answer.index(), acknowledgedBy(nowNanos)));
    }

    /** Numbers a write as it is submitted. */
    long nextSequence() {
        return ++lastSequence;
    }

    /** Checks that the acknowledged writes of one replica were applied in submission order. */
    void checkOrder(RaftGroup replica, long sequence, long index) {
        TreeMap<Long, Long> indexes = writes.computeIfAbsent(replica, first -> new TreeMap<>());
        Map.Entry<Long, Long> before = indexes.lowerEntry(sequence);
        Map.Entry<Long, Long> after = indexes.higherEntry(sequence);
        if ((before != null && before.getValue() > index)
                || (after != null && after.getValue() < index)) {
            throw new SimulationError(
                    "one replica's writes were applied out of order (write=index): "
                            + before
                            + ", "
                            + Map.entry(sequence, index)
                            + ", "
                            + after);
        }
        indexes.put(sequence, index);
    }

    void answered(
            Payload question,
            ReadLevel level,
            Stamped answer,
            long reachedBefore,
            long startNanos) {
        Seen read = new Seen(question, level, answer, reachedBefore, startNanos);
        seen.add(read);
        long least = leastIndex(read);
        require(answer.index() >= least, read, "must see at least index " + least);
        if (isLinearizable(level)) {
            reached = Math.max(reached, answer.index());
        }
    }

    private long leastIndex(Seen read) {
        if (isLinearizable(read.level())) {
            return read.reachedBefore();
        }
        if (read.level() instanceof ReadLevel.Sequential sequential) {
            return sequential.atLeastIndex();
        }
        if (read.level() instanceof ReadLevel.BoundedStaleness stale) {
            double bound = stale.bound().toNanos() * (1 + MOST_DRIFT);
            return acknowledgedBy(read.startNanos() - (long) bound - 1);
        }
        return 0;
    }

    private long acknowledgedBy(long nanos) {
        Map.Entry<Long, Long> latest = acknowledged.floorEntry(nanos);
        return latest == null ? 0 : latest.getValue();
    }

    /**
     * Compares each read result with the state at its index.
     *
     * @param log every applied command, in log order
     * @param state a state machine in its initial state
     */
    public void check(List<Command> log, StateMachine state) {
        List<Seen> byIndex = new ArrayList<>(seen);
        byIndex.sort((a, b) -> Long.compare(a.answer().index(), b.answer().index()));
        Deque<PreparedQueryCheck> delayed = new ArrayDeque<>();
        int next = 0;
        for (Seen read : byIndex) {
            while (next < log.size() && log.get(next).position().index() <= read.answer().index()) {
                Payload unused = state.apply(log.get(next++));
            }
            Payload expected = state.query(read.question());
            PreparedQuery<Payload> prepared = state.prepareQuery(read.question());
            if (prepared != null) {
                delayed.addLast(new PreparedQueryCheck(read.question(), expected, prepared));
            }
            if (delayed.size() > PREPARED_QUERY_DELAY) {
                delayed.removeFirst().run();
            }
            if (!read.answer().answer().equals(expected)) {
                delayed.forEach(PreparedQueryCheck::run); // reports a more specific cause
                throw new SimulationError(
                        "a read did not see the state at its index: query "
                                + Values.show(read.question())
                                + " ("
                                + read.level()
                                + ") at index "
                                + read.answer().index()
                                + Values.difference(
                                        "new instance", expected, "read", read.answer().answer()));
            }
        }
        delayed.forEach(PreparedQueryCheck::run);
    }

    private static void require(boolean condition, Seen read, String what) {
        if (!condition) {
            throw new SimulationError(read + " " + what);
        }
    }
}
