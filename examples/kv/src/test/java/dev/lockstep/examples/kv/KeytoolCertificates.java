package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyStore;
import java.util.Base64;

/** Self-signed certificates from the JDK's keytool. Every node trusts all of them. */
final class KeytoolCertificates {
    private static final String PASSWORD = "secret";

    private final Path folder;

    KeytoolCertificates(Path folder) {
        this.folder = folder;
    }

    /** Issues a certificate for the node that is valid for 30 days. */
    TlsOptions issue(String node) throws Exception {
        Path store = folder.resolve(node + ".p12");
        Process keytool =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-J-XX:TieredStopAtLevel=1",
                                "-genkeypair",
                                "-keyalg",
                                "EC",
                                "-groupname",
                                "secp256r1",
                                "-dname",
                                "CN=" + node,
                                "-ext",
                                "SAN=dns:" + node,
                                "-validity",
                                "30",
                                "-alias",
                                node,
                                "-storetype",
                                "PKCS12",
                                "-storepass",
                                PASSWORD,
                                "-keystore",
                                store.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve("keytool.log").toFile())
                        .start();
        assertThat(keytool.waitFor()).isZero();
        KeyStore made = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            made.load(in, PASSWORD.toCharArray());
        }
        byte[] key = made.getKey(node, PASSWORD.toCharArray()).getEncoded();
        String certificate = pem("CERTIFICATE", made.getCertificate(node).getEncoded());
        Path trusted = folder.resolve("trusted.crt");
        Files.writeString(
                trusted, certificate, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        return TlsOptions.of(
                Files.writeString(folder.resolve(node + ".crt"), certificate),
                Files.writeString(folder.resolve(node + ".key"), pem("PRIVATE KEY", key)),
                trusted);
    }

    private static String pem(String what, byte[] encoded) {
        return "-----BEGIN "
                + what
                + "-----\n"
                + Base64.getMimeEncoder().encodeToString(encoded)
                + "\n-----END "
                + what
                + "-----\n";
    }
}
