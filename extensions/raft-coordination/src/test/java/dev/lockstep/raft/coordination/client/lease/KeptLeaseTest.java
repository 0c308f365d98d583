package dev.lockstep.raft.coordination.client.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.client.LeaseChannel;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.Clock;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeptLeaseTest {
    private long nowNanos;
    private long wallOffsetMillis;
    private final Clock clock =
            new Clock() {
                @Override
                public long nanoTime() {
                    return nowNanos;
                }

                @Override
                public long wallMillis() {
                    return wallOffsetMillis + nowNanos / 1_000_000;
                }
            };
    private final GroupClient withoutHistory =
            (GroupClient)
                    Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {GroupClient.class},
                            (proxy, method, arguments) -> Optional.empty());
    private final KeptLease lease =
            new KeptLease(1, LeaseChannel.open(withoutHistory), Duration.ofNanos(1000), clock, 0);

    private KeptLease sentNow() {
        var channel = LeaseChannel.open(withoutHistory);
        return new KeptLease(1, channel, Duration.ofSeconds(10), clock, nowNanos);
    }

    @Test
    void renewalIsNeverLateAndAtMostOneStepEarlyWhateverTheWallClock() {
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            nowNanos = random.nextLong() >> random.nextInt(40);
            wallOffsetMillis = random.nextLong() >> random.nextInt(64);
            assertThat(sentNow().renewAtNanos - nowNanos).isBetween(1_500_000_000L, 2_000_000_000L);
        }
    }

    @Test
    void clientsRenewOnTheSameStepsOfTheWallClock() {
        for (nowNanos = 0; nowNanos < 1_000_000_000; nowNanos += 7_300_000) {
            long afterStepNanos = (sentNow().renewAtNanos + 3_000_000) % 500_000_000;
            assertThat(afterStepNanos).isLessThan(5_000_000);
        }
    }

    @Test
    void timerThatFiresJustBeforeItsStepLosesNoStep() {
        nowNanos = 499_500_000;
        assertThat(sentNow().renewAtNanos - nowNanos).isEqualTo(2_000_000_000);
    }

    @Test
    void holderGivesUpATenthOfTheTtlEarly() {
        nowNanos = 899;
        assertThat(lease.isValid()).isTrue();
        nowNanos = 900;
        assertThat(lease.isValid()).isFalse();
    }

    @Test
    void renewalCountsFromTheTimeOfSending() {
        nowNanos = 800;
        lease.acknowledged(200);
        nowNanos = 1099;
        assertThat(lease.isValid()).isTrue();
        nowNanos = 1100;
        assertThat(lease.isValid()).isFalse();
    }

    @Test
    void lateAcknowledgementDoesNotReviveALease() {
        nowNanos = 900;
        assertThat(lease.isValid()).isFalse();
        lease.acknowledged(800);
        assertThat(lease.isValid()).isFalse();
    }
}
