package dev.lockstep.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SequenceWindowTest {
    @Test
    void windowMatchesASortedSet() {
        Random random = new Random(1);
        SequenceWindow window = new SequenceWindow();
        TreeSet<Long> expected = new TreeSet<>();
        for (long sequence = 1; sequence < 10_000; sequence++) {
            assertThat(window.next(Long.MAX_VALUE)).isEqualTo(sequence);
            expected.add(sequence);
            long any = sequence - random.nextInt(300);
            assertThat(window.remove(any)).isEqualTo(expected.remove(any));
            while (!expected.isEmpty() && sequence - expected.first() >= sequence / 20) {
                assertThat(window.remove(expected.pollFirst())).isTrue();
            }
            assertThat(window.isEmpty()).isEqualTo(expected.isEmpty());
            assertThat(window.lowest())
                    .isEqualTo(expected.isEmpty() ? sequence + 1 : expected.first());
        }
    }
}
