package dev.lockstep.raft.benchmarks.replication.report;

import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The samples of one system in one scenario. */
record Series(String system, List<Sample> samples) {
    static String displayName(String system) {
        return Product.named(system).map(Product::displayName).orElse(system);
    }

    boolean isComparable() {
        return samples.stream()
                .noneMatch(sample -> sample.outcome() == Sample.Outcome.NOT_COMPARABLE);
    }

    boolean isLockstep() {
        return system.equals(Product.LOCKSTEP.toString());
    }

    boolean isRelease() {
        return Product.named(system).filter(Product::isRelease).isPresent();
    }

    /** Returns this throughput divided by another's, in each round that measured both. */
    Series dividedBy(Series base) {
        List<Sample> ratios = new ArrayList<>();
        for (Sample own : samples) {
            for (Sample other : base.samples) {
                Double dividend = own.values().get(Metric.THROUGHPUT);
                Double divisor = other.values().get(Metric.THROUGHPUT);
                if (own.round() == other.round() && dividend != null && divisor != null) {
                    ratios.add(
                            Sample.measured(
                                    own.round(), Map.of(Metric.THROUGHPUT, dividend / divisor)));
                }
            }
        }
        return new Series(system, ratios);
    }

    OptionalDouble median(Metric metric) {
        double[] values = sorted(metric);
        int count = values.length;
        return count == 0
                ? OptionalDouble.empty()
                : OptionalDouble.of((values[(count - 1) / 2] + values[count / 2]) / 2);
    }

    /** Formats the median, followed by the range if the samples differ. */
    String format(Metric metric) {
        double[] values = sorted(metric);
        if (values.length == 0) {
            return "";
        }
        String median = metric.format(median(metric).orElseThrow());
        String min = metric.format(values[0]);
        String max = metric.format(values[values.length - 1]);
        return min.equals(max) ? median : median + " (" + min + " to " + max + ")";
    }

    /** Formats the median, with a dagger if there are notes. */
    String brief(Metric metric) {
        OptionalDouble median = median(metric);
        return (median.isPresent() ? metric.format(median.orElseThrow()) : "")
                + (notes().isEmpty() ? "" : "†");
    }

    /** Explains the samples that have no values or have caveats. */
    String notes() {
        String text =
                samples.stream()
                        .map(Sample::note)
                        .filter(note -> !note.isEmpty())
                        .distinct()
                        .collect(Collectors.joining("; "));
        long missing = samples.stream().filter(sample -> sample.values().isEmpty()).count();
        boolean partial = missing > 0 && missing < samples.size();
        return partial ? missing + " of " + samples.size() + " missing, " + text : text;
    }

    double[] sorted(Metric metric) {
        return samples.stream()
                .flatMap(sample -> Stream.ofNullable(sample.values().get(metric)))
                .mapToDouble(Double::doubleValue)
                .sorted()
                .toArray();
    }
}
