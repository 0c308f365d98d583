package dev.lockstep.raft.coordination.client.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.client.LeaseChannel;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.Clock;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class KeptLeaseTest {
    private long nowNanos;
    private final Clock clock =
            new Clock() {
                @Override
                public long nanoTime() {
                    return nowNanos;
                }

                @Override
                public long wallMillis() {
                    return 0;
                }
            };
    private final GroupClient withoutHistory =
            (GroupClient)
                    Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {GroupClient.class},
                            (proxy, method, arguments) -> Optional.empty());
    private final KeptLease lease =
            new KeptLease(
                    1, LeaseChannel.open(withoutHistory).join(), Duration.ofNanos(1000), clock, 0);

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
