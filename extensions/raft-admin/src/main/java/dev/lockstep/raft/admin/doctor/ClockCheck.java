package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.runtime.logging.Phrases;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Compares wall clocks. A sample only bounds a node's offset, because either direction may have
 * taken the whole round trip. The check warns only if every value within the bounds is too large.
 */
final class ClockCheck {
    private static final String NAME = "clock";
    private static final long MAX_DIFFERENCE_MILLIS = 1000;

    private record Offset(String node, long lowMillis, long highMillis) {
        long middle() {
            return (lowMillis + highMillis) / 2;
        }

        long error() {
            return (highMillis - lowMillis + 1) / 2;
        }
    }

    private ClockCheck() {}

    static void run(ClusterFacts cluster, Findings out) {
        List<Offset> offsets = new ArrayList<>();
        cluster.nodes()
                .forEach(
                        (node, sample) -> {
                            long low = sample.facts().sentMillis() - sample.answeredMillis();
                            long high = sample.facts().receivedMillis() - sample.askedMillis();
                            if (low > high + 2) { // more than rounding explains
                                out.add(
                                        node,
                                        HostFinding.notChecked(
                                                NAME,
                                                "a clock was stepped during the measurement; run the check again"));
                            } else {
                                offsets.add(
                                        new Offset(node, Math.min(low, high), Math.max(low, high)));
                            }
                        });
        if (offsets.size() < 2) {
            if (cluster.missing().isEmpty() && cluster.nodes().size() == 1) {
                out.add(null, HostFinding.ok(NAME, "there is only one node"));
            } else {
                offsets.forEach(
                        only ->
                                out.add(
                                        only.node(),
                                        HostFinding.notChecked(
                                                NAME, "there is no other clock to compare with")));
            }
            return;
        }
        long atLeast = 0;
        long atMost = 0;
        for (Offset one : offsets) {
            for (Offset other : offsets) {
                if (!one.equals(other)) {
                    atLeast = Math.max(atLeast, one.lowMillis() - other.highMillis());
                    atMost = Math.max(atMost, one.highMillis() - other.lowMillis());
                }
            }
        }
        if (atLeast > MAX_DIFFERENCE_MILLIS) {
            out.add(
                    null,
                    HostFinding.warning(
                            NAME,
                            "clocks differ by at least "
                                    + Phrases.duration((double) atLeast)
                                    + ": "
                                    + describe(offsets),
                            "Synchronize the clocks, for example with NTP. Writes"
                                    + " and linearizable reads are safe, but timestamps,"
                                    + " expiry after a full restart and certificate checks"
                                    + " follow the wall clock."));
            return;
        }
        for (Offset each : offsets) {
            if (atMost > MAX_DIFFERENCE_MILLIS) {
                out.add(
                        each.node(),
                        HostFinding.notChecked(
                                NAME,
                                "responses were too slow to tell: clocks differ by at most "
                                        + Phrases.duration((double) atMost)));
            } else {
                out.add(
                        each.node(),
                        HostFinding.ok(
                                NAME,
                                "clocks differ by at most " + Phrases.duration((double) atMost)));
            }
        }
    }

    /** Refers to the median, so that the outlier stands out even if it is the node that asked. */
    private static String describe(List<Offset> offsets) {
        long median =
                offsets.stream()
                        .map(Offset::middle)
                        .sorted()
                        .toList()
                        .get((offsets.size() - 1) / 2);
        return offsets.stream()
                .map(
                        each ->
                                String.format(
                                        Locale.ROOT,
                                        "%s %+d ms (within %d)",
                                        each.node(),
                                        each.middle() - median,
                                        each.error()))
                .collect(Collectors.joining(", "));
    }
}
