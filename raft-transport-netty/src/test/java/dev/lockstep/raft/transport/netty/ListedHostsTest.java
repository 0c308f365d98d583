package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListedHostsTest {
    private static final String PEERS = "n1=App1.corp.example:1,n2=app2.corp.example.:1";

    private static CertificateNaming naming(String peers) {
        return CertificateNaming.listedHosts(PeerAddress.parseList(peers));
    }

    @ParameterizedTest
    @CsvSource({
        "app1.corp.example,n1",
        "APP2.corp.example,n2",
        "app1.corp.example shop.corp.example,n1",
        "app1.corp.example app2.corp.example,''",
        "*.corp.example,''",
        "app3.corp.example,''",
        "n1,''",
        "n3,''"
    })
    void certificateIdentifiesAtMostOneListedNode(String names, String node) throws Exception {
        X509Certificate certificate =
                TestCertificate.root("ca", "EC").issue(names, "EC").certificate();

        assertThat(
                        String.join(
                                ",",
                                Stream.of("n1", "n2", "n3")
                                        .filter(
                                                each ->
                                                        naming(PEERS)
                                                                .isOf(
                                                                        certificate,
                                                                        new ClusterId("c"),
                                                                        NodeId.of(each)))
                                        .toList()))
                .isEqualTo(node);
    }

    @Test
    void nodesCannotShareAHost() {
        assertThatThrownBy(() -> naming("n1=app:1,n2=APP:2"))
                .hasMessageContaining("share the host");
    }

    @Test
    void codeCannotDropTheRule() {
        TlsOptions plain = TlsOptions.of(Path.of("n1.pem"), Path.of("ca.pem"));
        TlsOptions configured = plain.withNaming(naming(PEERS));

        assertThat(plain.isAsStrictAs(configured)).isFalse();
        assertThat(plain.withNaming(naming(PEERS)).isAsStrictAs(configured)).isTrue();
    }
}
