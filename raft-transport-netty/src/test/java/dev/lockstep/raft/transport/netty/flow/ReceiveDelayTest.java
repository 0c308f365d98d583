package dev.lockstep.raft.transport.netty.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReceiveDelayTest {
    private static final long STEP = 100_000_000;

    private final ReceiveDelay delay = new ReceiveDelay(0);
    private long now;

    private long read(int steps, boolean control) {
        for (int i = 0; i < steps; i++) {
            now += STEP;
            delay.read(control, now);
        }
        return delay.nanos(now);
    }

    @Test
    void delayOutlastsOneControlFrameButNotAStreamOfThem() {
        assertThat(read(9, false)).isEqualTo(9 * STEP);
        assertThat(read(1, true)).isEqualTo(10 * STEP);
        assertThat(read(3, false)).isEqualTo(10 * STEP);
        assertThat(read(8, true)).isZero();
    }

    @Test
    void delayEndsWhenBytesStopFlowing() {
        assertThat(read(20, false)).isPositive();
        assertThat(delay.nanos(now + 8 * STEP)).isZero();
    }
}
