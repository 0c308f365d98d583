package dev.lockstep.raft.testkit.partial;

import static dev.lockstep.raft.testkit.partial.Plan.ELECTION_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.FAULT_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.MILLI;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The elections and writes of one group. Times are nanoseconds since the start of the fault. */
final class GroupHistory {
    static final long WRITE_INTERVAL_NANOS = ELECTION_NANOS / 2;

    private record Election(long nanos, NodeId leader) {
        @Override
        public String toString() {
            return leader + " at " + nanos / MILLI + " ms";
        }
    }

    private record Write(
            NodeId node, long startNanos, long endNanos, @Nullable Throwable failure) {}

    private final LongSupplier clock;
    private final List<Election> elections = new ArrayList<>();
    private final List<Write> writes = new ArrayList<>();

    GroupHistory(LongSupplier clock) {
        this.clock = clock;
    }

    void elected(NodeId leader) {
        elections.add(new Election(clock.getAsLong(), leader));
    }

    void record(NodeId node, CompletableFuture<?> write) {
        long start = clock.getAsLong();
        var unusedStage =
                write.whenComplete(
                        (result, failure) ->
                                writes.add(new Write(node, start, clock.getAsLong(), failure)));
    }

    NodeId leaderAt(long nanos) {
        return elections.stream()
                .filter(each -> each.nanos < nanos)
                .reduce((earlier, later) -> later)
                .orElseThrow()
                .leader;
    }

    long leaderChanges(long from) {
        return elections.stream().filter(each -> isDuringFault(each.nanos, from)).count();
    }

    /** Returns the times between the successful writes of some hosts, until the fault ends. */
    LongStream gaps(List<NodeId> nodes, long from) {
        LongStream.Builder gaps = LongStream.builder();
        long last = from;
        for (Write write : writes) {
            if (write.failure == null
                    && nodes.contains(write.node)
                    && isDuringFault(write.endNanos, from)) {
                gaps.add(write.endNanos - last);
                last = write.endNanos;
            }
        }
        return gaps.add(FAULT_NANOS - last).build();
    }

    /** Returns the sum of the gaps in which a host missed a write, as an average of the hosts. */
    long millisWithoutWrites(List<NodeId> nodes, long from) {
        return nodes.stream()
                        .flatMapToLong(node -> gaps(List.of(node), from))
                        .filter(gap -> gap > 2 * WRITE_INTERVAL_NANOS)
                        .map(gap -> gap - WRITE_INTERVAL_NANOS)
                        .sum()
                / nodes.size()
                / MILLI;
    }

    long failures(List<NodeId> nodes, long from, Class<? extends Throwable> type) {
        return started(nodes, from).filter(write -> type.isInstance(write.failure)).count();
    }

    /** Returns the median latency on a host, where a write that fails takes forever. */
    long medianMillis(NodeId node, long from) {
        long[] sorted =
                started(List.of(node), from)
                        .mapToLong(
                                write ->
                                        write.failure == null
                                                ? write.endNanos - write.startNanos
                                                : Long.MAX_VALUE)
                        .sorted()
                        .toArray();
        return sorted[sorted.length / 2] / MILLI;
    }

    boolean hasWrittenSince(NodeId node, long from) {
        return writes.stream()
                .anyMatch(
                        write ->
                                write.startNanos >= from
                                        && write.failure == null
                                        && write.node.equals(node));
    }

    private Stream<Write> started(List<NodeId> nodes, long from) {
        return writes.stream()
                .filter(
                        write ->
                                nodes.contains(write.node)
                                        && isDuringFault(write.startNanos, from));
    }

    private static boolean isDuringFault(long nanos, long from) {
        return nanos >= from && nanos < FAULT_NANOS;
    }

    @Override
    public String toString() {
        return elections.toString();
    }
}
