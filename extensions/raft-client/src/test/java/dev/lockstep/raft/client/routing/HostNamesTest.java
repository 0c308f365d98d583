package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostNamesTest {
    @ParameterizedTest
    @CsvSource({
        "a.shop.test, a.shop.test, true",
        "A.shop.test, a.SHOP.test, true",
        "a.shop.test, a.shop.test., true",
        "*.shop.test, a.shop.test, true",
        "xn--bcher-kva.test, b\u00fccher.test, true",
        "127.0.0.1, 127.0.0.1, true",
        "a.shop.test, b.shop.test, false",
        "*.shop.test, shop.test, false",
        "*.shop.test, .shop.test, false",
        "*.shop.test, a.b.shop.test, false",
        "*.shop.test, a.myshop.test, false",
        "a*.shop.test, ab.shop.test, false",
        "a.*.test, a.shop.test, false",
        "*.test, shop.test, false",
        "*, shop, false",
        "*.0.0.1, 127.0.0.1, false"
    })
    void dnsName(String certified, String dialled, boolean matches) {
        assertThat(HostNames.matchesName(certified, dialled)).isEqualTo(matches);
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 127.0.0.1, true",
        "0:0:0:0:0:0:0:1, ::1, true",
        "127.0.0.1, 127.0.0.2, false",
        "127.0.0.1, localhost, false"
    })
    void ipAddress(String certified, String dialled, boolean matches) {
        assertThat(HostNames.matchesIp(certified, dialled)).isEqualTo(matches);
    }
}
