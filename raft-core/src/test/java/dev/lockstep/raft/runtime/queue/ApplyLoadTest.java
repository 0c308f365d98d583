package dev.lockstep.raft.runtime.queue;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ApplyLoadTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void untimedCommandsCountAsProgressUntilOneIsStuck() {
        ApplyLoad load = new ApplyLoad();
        load.progressed(0);
        for (int second = 1; second <= 10; second++) {
            load.ran();
            assertThat(load.isBusyOrAdvancing(second * SECOND)).isTrue();
        }
        assertThat(load.isBusyOrAdvancing(11 * SECOND)).isTrue();
        assertThat(load.isBusyOrAdvancing(13 * SECOND)).isFalse();
    }

    @Test
    void timedCommandIsNotNewProgressWhenItIsSeenLate() {
        ApplyLoad load = new ApplyLoad();
        load.ran();
        load.applied(1, 1, 0);
        assertThat(load.isBusyOrAdvancing(10 * SECOND)).isFalse();
    }
}
