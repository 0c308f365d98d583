package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class DialerTest {
    private final Dialer.Known host = new Dialer.Known();

    private void close(int times) {
        for (int i = 0; i < times; i++) {
            host.closedBeforeWelcome(host.dialsTls);
        }
    }

    @Test
    void occasionalResetsDoNotMoveAMigratingClientToTls() {
        host.mayUsePlaintext = true;
        for (int i = 0; i < 5; i++) {
            close(2);
            assertThat(host.dialsTls).isFalse();
            host.connected(InetAddress.getLoopbackAddress(), false);
        }
    }

    @Test
    void refusalsMoveAMigratingClientToTlsForGood() {
        host.mayUsePlaintext = true;
        close(3);
        assertThat(host.dialsTls).isTrue();

        host.connected(InetAddress.getLoopbackAddress(), true);
        close(3);
        assertThat(host.dialsTls).isTrue();
    }
}
