package dev.lockstep.raft.benchmarks.replication.adapter;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

class StoreKeysTest {
    @Test
    void firstCommandsWriteEveryKey() {
        BitSet keys = keysOf(1, StoreKeys.COUNT);

        assertThat(keys.cardinality()).isEqualTo(StoreKeys.COUNT);
        assertThat(keys.length()).isEqualTo(StoreKeys.COUNT);
    }

    @Test
    void laterCommandsRepeatKeysAsOftenAsIndependentDraws() {
        BitSet keys = keysOf(StoreKeys.COUNT + 1, StoreKeys.COUNT / 2);

        // The expected share is 1 - exp(-1/2), or 0.393. A cycle would give 0.5.
        assertThat((double) keys.cardinality() / StoreKeys.COUNT).isBetween(0.39, 0.397);
        assertThat(keys.length()).isLessThanOrEqualTo(StoreKeys.COUNT);
    }

    @Test
    void keyDependsOnlyOnTheCommand() {
        long sequence = 3L * StoreKeys.COUNT;

        assertThat(StoreKeys.of(ByteBuffer.wrap(Counter.encode(sequence))))
                .isEqualTo(StoreKeys.of(sequence));
    }

    private static BitSet keysOf(long first, int commands) {
        BitSet keys = new BitSet();
        for (int i = 0; i < commands; i++) {
            keys.set(Math.toIntExact(ByteBuffer.wrap(StoreKeys.of(first + i)).getLong()));
        }
        return keys;
    }
}
