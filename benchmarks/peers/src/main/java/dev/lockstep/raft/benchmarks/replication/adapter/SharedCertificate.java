package dev.lockstep.raft.benchmarks.replication.adapter;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A temporary self-signed certificate that names every node of a cluster. */
public final class SharedCertificate {
    static final String PASSWORD = "benchmark";

    private SharedCertificate() {}

    /** Creates a PKCS#12 file in the directory and returns its path. */
    public static String create(Path directory, int nodes)
            throws IOException, InterruptedException {
        String file = directory.resolve("nodes.p12").toString();
        Path log = directory.resolve("keytool.log");
        String names =
                IntStream.range(0, nodes)
                        .mapToObj(node -> "dns:" + NodeConfig.name(node))
                        .collect(Collectors.joining(","));
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
        command.addAll(List.of("-dname", "CN=benchmark", "-ext", "SAN=" + names));
        command.addAll(List.of("-keystore", file, "-storepass", PASSWORD));
        var keytool = new ProcessBuilder(command).redirectErrorStream(true);
        if (keytool.redirectOutput(log.toFile()).start().waitFor() != 0) {
            throw new IOException("keytool could not create a certificate; see " + log);
        }
        return file;
    }

    static SSLContext context(String file) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(new File(file), PASSWORD.toCharArray());
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, PASSWORD.toCharArray());
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }
}
