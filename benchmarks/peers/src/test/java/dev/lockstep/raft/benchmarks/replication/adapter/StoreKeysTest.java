package dev.lockstep.raft.benchmarks.replication.adapter;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

class StoreKeysTest {
    private static final StoreKeys KEYS = new StoreKeys(StoreMode.LARGE.keys());

    @Test
    void firstCommandsWriteEveryKey() {
        BitSet keys = keysOf(1, KEYS.count());

        assertThat(keys.cardinality()).isEqualTo(KEYS.count());
        assertThat(keys.length()).isEqualTo(KEYS.count());
    }

    @Test
    void laterCommandsRepeatKeysAsOftenAsIndependentDraws() {
        BitSet keys = keysOf(KEYS.count() + 1, KEYS.count() / 2);

        // The expected share is 1 - exp(-1/2), or 0.393. A cycle would give 0.5.
        assertThat((double) keys.cardinality() / KEYS.count()).isBetween(0.39, 0.397);
        assertThat(keys.length()).isLessThanOrEqualTo(KEYS.count());
    }

    @Test
    void keyDependsOnlyOnTheCommand() {
        long sequence = 3L * KEYS.count();

        assertThat(KEYS.of(ByteBuffer.wrap(Counter.encode(sequence)))).isEqualTo(KEYS.of(sequence));
    }

    private static BitSet keysOf(long first, int commands) {
        BitSet keys = new BitSet();
        for (int i = 0; i < commands; i++) {
            keys.set(Math.toIntExact(ByteBuffer.wrap(KEYS.of(first + i)).getLong()));
        }
        return keys;
    }
}
