package dev.lockstep.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;

class ServerNameTest {
    private static SSLParameters dialling(String host) throws GeneralSecurityException {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        ServerName.send(engine, host);
        return engine.getSSLParameters();
    }

    @Test
    void sendsANameWithoutItsTrailingDotAndDoesNotVerifyIt() throws GeneralSecurityException {
        for (String name : List.of("n1", "kv-0.kv.svc", "1st.example.test")) {
            for (String host : List.of(name, name + ".")) {
                assertThat(dialling(host).getServerNames()).containsExactly(new SNIHostName(name));
                assertThat(dialling(host).getEndpointIdentificationAlgorithm()).isNull();
            }
        }
    }

    @Test
    void omitsAddressesAndNamesThatTlsDoesNotAllow() throws GeneralSecurityException {
        for (String host :
                List.of(
                        "10.0.0.1",
                        "127.1",
                        "::1",
                        "fe80::1%eth0",
                        "shop_kv_1",
                        "-a.test",
                        "a..test",
                        ".",
                        "a".repeat(64) + ".test",
                        "a.".repeat(130) + "test")) {
            assertThat(dialling(host).getServerNames()).as(host).isNullOrEmpty();
        }
    }
}
