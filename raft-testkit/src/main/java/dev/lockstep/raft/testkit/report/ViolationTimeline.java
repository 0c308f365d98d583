package dev.lockstep.raft.testkit.report;

import static dev.lockstep.raft.testkit.report.Markup.count;
import static dev.lockstep.raft.testkit.report.Markup.duration;
import static dev.lockstep.raft.testkit.report.Markup.instant;

import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Draws the operations involved in a violation, one per row. Bars are placed by the order of
 * invocations and returns, as the checker sees them: on a time scale, one timeout would make all
 * other operations too short to show whether they overlap.
 */
final class ViolationTimeline {
    private static final int MAX_OPERATIONS = 60;
    private static final int MAX_VALUE_LENGTH = 200;

    private ViolationTimeline() {}

    static void draw(Markup html, List<Operation<?, ?>> involved) {
        List<Operation<?, ?>> shown =
                new ArrayList<>(involved.subList(0, Math.min(involved.size(), MAX_OPERATIONS)));
        shown.sort(Comparator.comparingLong(Operation::invoked));
        long[] positions =
                shown.stream()
                        .flatMapToLong(each -> LongStream.of(each.invoked(), each.returned()))
                        .distinct()
                        .sorted()
                        .toArray();
        html.add("<table class='timeline'><tr><th>Client<th>Operation<th>Result")
                .add(
                        "<th class='number'>Invoked<th class='number'>Latency<th class='bars'>Timeline");
        for (Operation<?, ?> each : shown) {
            String outcome = each.outcome().name().toLowerCase(Locale.ROOT);
            html.add(each.equals(involved.get(0)) ? "\n<tr class='culprit'>" : "\n<tr>");
            html.add(
                    "<td>{}<td><code>{}</code><td><code>{}</code>",
                    each.client(),
                    text(each.input()),
                    each.outcome() == Outcome.OK ? text(each.output()) : "(" + outcome + ")");
            html.add(
                    "<td class='number'>{}<td class='number'>{}",
                    instant(each.invokedNanos(), 6),
                    each.outcome() == Outcome.UNKNOWN
                            ? "–"
                            : duration((double) (each.returnedNanos() - each.invokedNanos())));
            double left = percent(positions, each.invoked());
            html.add(
                    "<td><div class='bar {}' style='margin-left:{}%;width:{}%'></div>",
                    outcome, left, percent(positions, each.returned()) - left);
        }
        html.add(
                        "</table><p class='note'>Showing {} of {} operations involved. ",
                        shown.size(),
                        count(involved.size()))
                .add("The check failed at the highlighted one. Bars show order, not duration: ")
                .add("operations were concurrent if their bars overlap. ")
                .add("An operation with an unknown outcome may take effect at any later time.</p>");
    }

    private static double percent(long[] positions, long position) {
        return 100.0 * Arrays.binarySearch(positions, position) / Math.max(1, positions.length - 1);
    }

    private static String text(@Nullable Object value) {
        return Markup.abbreviate(String.valueOf(value), MAX_VALUE_LENGTH);
    }
}
