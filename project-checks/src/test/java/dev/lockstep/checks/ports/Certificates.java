package dev.lockstep.checks.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.transport.netty.TlsOptions;
import dev.lockstep.raft.transport.netty.tls.PemContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;

/** One CA, which has issued certificates to the node n1 and to an outsider, and a stranger. */
final class Certificates {
    private static final String PASSWORD = "secret";

    private final Path directory;

    Certificates(Path directory) throws Exception {
        this.directory = directory;
        keytool("-alias ca -dname CN=ca -ext bc:c");
        keytool("-alias n1 -dname CN=n1 -signer ca -ext san=dns:n1,ip:127.0.0.1");
        keytool("-alias outsider -dname CN=outsider -signer ca -ext san=dns:outsider");
        keytool("-alias stranger -dname CN=stranger");
        KeyStore store = KeyStore.getInstance(file("keys.p12").toFile(), PASSWORD.toCharArray());
        for (String name : List.of("ca", "n1", "outsider", "stranger")) {
            write(name + ".crt", "CERTIFICATE", store.getCertificate(name).getEncoded());
            write(
                    name + ".key",
                    "PRIVATE KEY",
                    store.getKey(name, PASSWORD.toCharArray()).getEncoded());
        }
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    /** Returns n1's TLS keys under a prefix. */
    Map<String, Object> settings(String prefix, SetUp.Tls tls) {
        return switch (tls) {
            case NO -> Map.of();
            case PEM_ALONE, NO_CLIENT_CERTIFICATES ->
                    Map.of(prefix + "certificate", file("n1.crt"), prefix + "key", file("n1.key"));
            case YES ->
                    Map.of(
                            prefix + "certificate", file("n1.crt"),
                            prefix + "key", file("n1.key"),
                            prefix + "trusted", file("ca.crt"));
            case KEY_STORE_ALONE ->
                    Map.of(
                            prefix + "key-store",
                            file("keys.p12"),
                            prefix + "key-store-password",
                            PASSWORD,
                            prefix + "key-alias",
                            "n1");
        };
    }

    TlsOptions outsider() {
        return TlsOptions.of(file("outsider.crt"), file("outsider.key"), file("ca.crt"));
    }

    SSLContext context(Caller caller) throws IOException {
        return context(caller, "outsider");
    }

    SSLContext context(Caller caller, String holder) throws IOException {
        return caller.hasCertificate()
                ? PemContext.read(file("ca.crt"), file(holder + ".crt"), file(holder + ".key"))
                : PemContext.read(file("ca.crt"), null, null);
    }

    private void write(String name, String label, byte[] der) throws IOException {
        Files.writeString(
                file(name),
                "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                        .formatted(label, Base64.getMimeEncoder().encodeToString(der)));
    }

    private void keytool(String options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-genkeypair", "-keyalg", "EC"));
        command.addAll(
                List.of(
                        "-groupname",
                        "secp256r1",
                        "-keystore",
                        "keys.p12",
                        "-storepass",
                        PASSWORD));
        command.addAll(List.of(options.split(" ")));
        Process keytool =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = keytool.inputReader().readAllAsString();
        assertThat(keytool.waitFor()).as(output).isZero();
    }
}
