package dev.lockstep.raft.testkit.report;

import dev.lockstep.raft.testkit.report.RunReport.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Computes outages as {@link Outage} defines them. */
final class Outages {
    /** The outage of one fault. */
    record Gap(Fault fault, long startNanos, long nanos) {}

    private Outages() {}

    /** Returns one gap per fault, in order of injection. */
    static List<Gap> perFault(List<Fault> faults, Samples samples) {
        long[] successes = samples.successTimes();
        long endNanos = samples.lastReturnNanos();
        List<Fault> sorted =
                faults.stream().sorted(Comparator.comparingLong(Fault::startNanos)).toList();
        long[] starts = sorted.stream().mapToLong(Fault::startNanos).toArray();
        List<Gap> gaps = new ArrayList<>();
        for (Fault fault : sorted) {
            long lastActive = Math.max(fault.startNanos(), fault.endNanos() - 1);
            long nextFault = firstAfter(starts, lastActive, endNanos);
            long nextSuccess = firstAfter(successes, lastActive, endNanos);
            gaps.add(
                    longest(
                            fault,
                            successes,
                            Math.min(endNanos, Math.max(nextFault, nextSuccess))));
        }
        return gaps;
    }

    static List<Outage> byKind(List<Gap> gaps) {
        Map<String, List<Gap>> kinds = new TreeMap<>();
        for (Gap gap : gaps) {
            kinds.computeIfAbsent(gap.fault().kind(), kind -> new ArrayList<>()).add(gap);
        }
        return kinds.values().stream()
                .map(Outages::summarize)
                .sorted(Comparator.comparing(Outage::longest).reversed())
                .toList();
    }

    private static Outage summarize(List<Gap> gaps) {
        gaps.sort(Comparator.comparingLong(Gap::nanos));
        Gap longest = gaps.get(gaps.size() - 1);
        return new Outage(
                longest.fault().kind(),
                gaps.size(),
                Duration.ofNanos(gaps.get(gaps.size() / 2).nanos()),
                Duration.ofNanos(longest.nanos()),
                Duration.ofNanos(longest.startNanos()));
    }

    private static Gap longest(Fault fault, long[] successes, long untilNanos) {
        long from = fault.startNanos();
        Gap longest = new Gap(fault, from, 0);
        for (int i = indexAfter(successes, from); from < untilNanos; i++) {
            long to = i < successes.length ? Math.min(successes[i], untilNanos) : untilNanos;
            if (to - from > longest.nanos()) {
                longest = new Gap(fault, from, to - from);
            }
            from = to;
        }
        return longest;
    }

    private static long firstAfter(long[] sorted, long time, long otherwise) {
        int index = indexAfter(sorted, time);
        return index < sorted.length ? sorted[index] : otherwise;
    }

    private static int indexAfter(long[] sorted, long time) {
        int found = Arrays.binarySearch(sorted, time);
        int index = found < 0 ? -found - 1 : found;
        while (index < sorted.length && sorted[index] == time) {
            index++;
        }
        return index;
    }
}
