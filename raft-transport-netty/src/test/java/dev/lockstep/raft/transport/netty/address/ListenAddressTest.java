package dev.lockstep.raft.transport.netty.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class ListenAddressTest {
    @Test
    void onlyAPeerAddressThatNoInterfaceHasSuggestsABindAddress() throws Exception {
        InetSocketAddress reservedForExamples =
                new InetSocketAddress(
                        InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 7}), 7100);

        assertThat(ListenAddress.remedy(reservedForExamples, false))
                .contains("NAT", "transport.bind-address=0.0.0.0:7100");
        assertThat(ListenAddress.remedy(reservedForExamples, true)).doesNotContain("NAT");
        assertThat(
                        ListenAddress.remedy(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 7100),
                                false))
                .contains("port is free");
    }
}
