package dev.lockstep.raft.runtime.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Clock;
import org.junit.jupiter.api.Test;

class StridesTest {
    private static final long SECOND = 1_000_000_000;

    private final ApplyLoad load = new ApplyLoad();
    private long nowNanos;
    private int readings;
    private long index;
    private final Strides strides =
            new Strides(
                    load,
                    new Clock() {
                        @Override
                        public long nanoTime() {
                            readings++;
                            return nowNanos;
                        }

                        @Override
                        public long wallMillis() {
                            return 0;
                        }
                    });

    private void apply(int commands, long eachNanos) {
        for (int i = 0; i < commands; i++) {
            nowNanos += eachNanos;
            strides.commandRan();
            strides.applied(++index);
        }
    }

    @Test
    void cheapCommandsShareAClockReadingAndAreAllCounted() {
        apply(6_400, 300);
        assertThat(strides.end()).isEqualTo(nowNanos);
        assertThat(readings).isLessThan(110);
        assertThat(load.commands()).isEqualTo(6_400);
        assertThat(load.spentNanos()).isEqualTo(nowNanos);
    }

    @Test
    void eachSlowCommandIsTimed() {
        apply(20, 1_000_000);
        assertThat(readings).isEqualTo(20);
    }

    @Test
    void commandsThatBecomeSlowWithinAStrideAreNoStall() {
        apply(1_000, 300);
        assertThat(strides.end()).isEqualTo(nowNanos);
        for (int i = 0; i < 30; i++) {
            assertThat(load.takeAdvanced()).isTrue();
            apply(1, SECOND);
            assertThat(load.isBusy(nowNanos + SECOND)).as("after %d slow commands", i).isTrue();
        }
    }
}
