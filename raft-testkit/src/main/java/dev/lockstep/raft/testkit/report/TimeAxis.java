package dev.lockstep.raft.testkit.report;

import static dev.lockstep.raft.testkit.report.Markup.instant;

import java.util.stream.LongStream;

/** Maps an interval of the run to the horizontal coordinates of a chart. */
record TimeAxis(long fromNanos, long toNanos) {
    static final int LEFT = 160;
    static final int WIDTH = 900;

    private static final long SECOND = 1_000_000_000;
    private static final long HOUR = 3_600 * SECOND;

    long nanos() {
        return Math.max(1, toNanos - fromNanos);
    }

    boolean overlaps(long startNanos, long endNanos) {
        return startNanos <= toNanos && endNanos >= fromNanos;
    }

    double x(long atNanos) {
        return LEFT + WIDTH * Math.max(0, Math.min(1, (atNanos - fromNanos) / (double) nanos()));
    }

    /** Returns an interval's width, which is large enough to be seen. */
    double width(long startNanos, long endNanos) {
        return Math.max(1.5, x(endNanos) - x(startNanos));
    }

    /** Returns a round length of time that divides the axis into at most the given parts. */
    long step(int parts) {
        long least = (nanos() - 1) / parts + 1;
        if (least <= 10 * SECOND) {
            return roundUp((double) least);
        }
        return LongStream.of(15, 30, 60, 120, 300, 600, 900, 1_800)
                .map(seconds -> seconds * SECOND)
                .filter(step -> step >= least)
                .findFirst()
                .orElse(HOUR * roundUp(least / (double) HOUR));
    }

    /** Rounds up to 1, 2 or 5 times a power of ten. */
    static long roundUp(double value) {
        long power = 1;
        while (5.0 * power < value) {
            power *= 10;
        }
        return power * (power >= value ? 1 : 2.0 * power >= value ? 2 : 5);
    }

    /** Draws vertical grid lines with labels below them. */
    void draw(Markup svg, int top, int bottom) {
        long step = step(14);
        int decimals = Math.max(0, 10 - Long.toString(step).length());
        for (long tick = (fromNanos + step - 1) / step; tick <= toNanos / step; tick++) {
            double x = x(tick * step);
            svg.add("<path class='grid' d='M{} {}V{}'/>", x, top, bottom);
            svg.add(
                    "<text class='mid' x='{}' y='{}'>{}</text>",
                    x,
                    bottom + 20,
                    instant(tick * step, decimals));
        }
    }
}
