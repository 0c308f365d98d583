package dev.lockstep.raft.benchmarks.replication.load;

import java.util.random.RandomGenerator;

/**
 * Draws ranks from 1 to 2<sup>20</sup>, with probabilities in proportion to rank<sup>-0.99</sup>.
 * It uses rejection-inversion (Hörmann and Derflinger, 1996), which needs no table.
 */
public final class Zipf {
    private static final double EXPONENT = 0.99;
    private static final double LOWEST = area(1.5) - 1;
    private static final double HIGHEST = area((1 << 20) + 0.5);

    private Zipf() {}

    public static long next(RandomGenerator random) {
        while (true) {
            double point = random.nextDouble(LOWEST, HIGHEST);
            long rank = Math.round(Math.pow(point * (1 - EXPONENT), 1 / (1 - EXPONENT)));
            if (point >= area(rank + 0.5) - Math.pow((double) rank, -EXPONENT)) {
                return rank;
            }
        }
    }

    private static double area(double rank) {
        return Math.pow(rank, 1 - EXPONENT) / (1 - EXPONENT);
    }
}
