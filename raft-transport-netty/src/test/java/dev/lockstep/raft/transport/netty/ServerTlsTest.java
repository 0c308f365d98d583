package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.PortCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerTlsTest {
    @TempDir private Path directory;

    private Path write(String name, String text) throws Exception {
        return Files.writeString(directory.resolve(name), text);
    }

    @Test
    void renewalIsLoadedOnceBothFilesMatch() throws Exception {
        TestCertificate ca = TestCertificate.root("ca", "EC");
        TestCertificate first = ca.issue("first", "RSA");
        TestCertificate next = ca.issue("next", "EC");
        ServerTls tls =
                ServerTls.open(
                        TlsOptions.ofServer(
                                write("crt", first.pem()),
                                write("key", first.traditionalKeyPem())));

        write("crt", next.pem());
        tls.reload();
        assertThat(tls.certificates("port").chain()).containsExactly(first.certificate());
        write("key", next.keyPem());
        tls.reload();
        assertThat(tls.certificates("port").chain()).containsExactly(next.certificate());
    }

    @Test
    void keyStoreWithOnlyItsLeafNeedsNoCa() throws Exception {
        TestCertificate own = TestCertificate.root("ca", "EC").issue("own", "EC");
        KeyStore keys = KeyStore.getInstance("JKS");
        keys.load(null, null);
        keys.setKeyEntry(
                "own", own.keys().getPrivate(), new char[0], new Certificate[] {own.certificate()});

        assertThat(
                        ServerTls.open(TlsOptions.ofKeyStore(keys, new char[0]))
                                .certificates("port")
                                .own())
                .containsExactly(own.certificate());
    }

    @Test
    void onlyItsOwnCaIsInUse() throws Exception {
        TestCertificate ca = TestCertificate.root("ca", "EC");
        TestCertificate own = ca.issue("own", "EC");
        Path bundle = write("bundle", TestCertificate.root("other", "EC").pem() + ca.pem());
        ServerTls tls =
                ServerTls.open(TlsOptions.of(write("pem", own.pem() + own.keyPem()), bundle));

        assertThat(tls.certificates("port").trusted()).containsExactly(ca.certificate());
    }

    @Test
    void ownChainEndsAtATrustedKey() throws Exception {
        TestCertificate root = TestCertificate.root("root", "EC");
        TestCertificate expired = root.intermediate(-1);
        TestCertificate own = expired.issue("own", "EC");
        var chain = List.of(own.certificate(), expired.certificate(), root.certificate());

        assertThat(new PortCertificates("port", chain, List.of(root.reissue(expired))).own())
                .containsExactly(own.certificate());
        assertThat(new PortCertificates("port", chain, List.of(root.certificate())).own())
                .contains(expired.certificate());
        assertThat(new PortCertificates("port", chain, List.of()).own())
                .doesNotContain(root.certificate());
    }
}
