package dev.lockstep.raft.benchmarks.replication.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ZipfTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 1_000, 100_000})
    void lowestRanksGetTheirShare(int ranks) {
        Random random = new Random(1);
        long drawn =
                LongStream.generate(() -> Zipf.next(random))
                        .limit(200_000)
                        .filter(rank -> rank <= ranks)
                        .count();

        assertThat(drawn / 200_000.0).isCloseTo(weight(ranks) / weight(1 << 20), within(0.004));
    }

    private static double weight(int ranks) {
        return IntStream.rangeClosed(1, ranks).mapToDouble(rank -> Math.pow(rank, -0.99)).sum();
    }
}
