package dev.lockstep.raft.transport.netty.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Creates JDK TLS contexts from PEM files. The command line uses it without Netty. */
public final class PemContext {
    private PemContext() {}

    /**
     * Reads the files.
     *
     * @param trusted the CAs, or null for those of the JDK
     * @param certificate the certificate chain to present, if any
     * @param key its private key, or null if the certificate's file holds it
     * @throws IOException if a file is unusable; names it and the reason
     */
    public static SSLContext read(
            @Nullable Path trusted, @Nullable Path certificate, @Nullable Path key)
            throws IOException {
        Path source = trusted;
        try {
            TrustManager[] trust =
                    trusted == null ? null : trust(Pem.certificates(Files.readAllBytes(trusted)));
            KeyManager[] keys = null;
            if (certificate != null) {
                source = certificate;
                List<X509Certificate> chain = Pem.certificates(Files.readAllBytes(source));
                source = key == null ? certificate : key;
                keys = keys(Pem.keyPair(Files.readAllBytes(source), chain), chain);
            }
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, trust, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(source + " can't be used: " + e.getMessage(), e);
        }
    }

    static TrustManager[] trust(List<X509Certificate> authorities)
            throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();
        for (X509Certificate authority : authorities) {
            store.setCertificateEntry("ca" + store.size(), authority);
        }
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager[] keys(KeyPair pair, List<X509Certificate> certificates)
            throws GeneralSecurityException, IOException {
        char[] password = {};
        KeyStore store = emptyStore();
        List<X509Certificate> chain = CertificateChains.ordered(pair.getPublic(), certificates);
        store.setKeyEntry(
                "key", pair.getPrivate(), password, chain.toArray(X509Certificate[]::new));
        var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, password);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS"); // in memory only; PKCS#12 derives keys slowly
        store.load(null, null);
        return store;
    }
}
