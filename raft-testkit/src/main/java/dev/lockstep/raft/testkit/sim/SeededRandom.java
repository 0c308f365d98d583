package dev.lockstep.raft.testkit.sim;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Generates reproducible random numbers with SplitMix64. It implements bounded draws itself,
 * because the JDK's may change between releases and a seed must produce the same run on all of
 * them.
 *
 * <p>This class is not thread-safe.
 */
public final class SeededRandom implements RandomGenerator {
    private static final long GOLDEN = 0x9e3779b97f4a7c15L;
    private static final double DOUBLE_UNIT = 0x1.0p-53;

    private final long seed;
    private long state;

    /** Creates a stream that depends only on the seed. */
    public SeededRandom(long seed) {
        this.seed = seed;
        this.state = mix(seed);
    }

    /**
     * Returns a stream that depends only on this stream's seed and the name, not on earlier draws.
     * A change in how much one component draws therefore does not affect the others.
     */
    public SeededRandom fork(String name) {
        long hash = seed;
        for (int i = 0; i < name.length(); i++) {
            hash = mix(hash ^ name.charAt(i));
        }
        return new SeededRandom(hash);
    }

    @Override
    public long nextLong() {
        state += GOLDEN;
        return mix(state);
    }

    @Override
    public int nextInt() {
        return (int) (nextLong() >>> 32);
    }

    /** Returns a uniform value from 0, inclusive, to {@code bound}, exclusive. */
    @Override
    public int nextInt(int bound) {
        if (bound <= 0) {
            throw new IllegalArgumentException("bound must be positive: " + bound);
        }
        // The bias is below bound / 2^32, which is negligible for a simulation.
        return (int) (((nextLong() >>> 32) * bound) >>> 32);
    }

    @Override
    public int nextInt(int origin, int bound) {
        return origin + nextInt(bound - origin);
    }

    @Override
    public long nextLong(long bound) {
        if (bound <= 0) {
            throw new IllegalArgumentException("bound must be positive: " + bound);
        }
        return Math.multiplyHigh(nextLong() >>> 1, bound << 1);
    }

    /**
     * Returns a uniform value from {@code origin}, inclusive, to {@code bound}, exclusive. Their
     * difference must fit in 62 bits.
     */
    @Override
    public long nextLong(long origin, long bound) {
        return origin + nextLong(bound - origin);
    }

    @Override
    public double nextDouble() {
        return (nextLong() >>> 11) * DOUBLE_UNIT;
    }

    @Override
    public boolean nextBoolean() {
        return nextLong() < 0;
    }

    /** Returns true with the given probability, from 0 to 1. */
    public boolean chance(double probability) {
        return nextDouble() < probability;
    }

    /** Behaves like {@link #chance}, but draws no number if the probability is 0. */
    public boolean happens(double probability) {
        return probability > 0 && chance(probability);
    }

    /**
     * Returns a uniformly chosen element.
     *
     * @throws IllegalArgumentException if the list is empty
     */
    public <T> T pick(List<T> from) {
        return from.get(nextInt(from.size()));
    }

    private static long mix(long value) {
        long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
