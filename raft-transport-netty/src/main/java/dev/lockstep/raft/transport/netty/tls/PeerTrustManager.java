package dev.lockstep.raft.transport.netty.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Wraps the JDK's PKIX trust manager, so that a refusal names the certificate. */
final class PeerTrustManager extends X509ExtendedTrustManager {
    private static final String REFUSED = "dev.lockstep.chain-refused";

    private final X509ExtendedTrustManager delegate;
    private final boolean defersClients;

    /**
     * Creates a manager.
     *
     * @param defersClients whether a handshake goes on although the client's chain is refused
     */
    PeerTrustManager(X509Certificate[] authorities, boolean defersClients)
            throws GeneralSecurityException {
        this.defersClients = defersClients;
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (int i = 0; i < authorities.length; i++) {
                store.setCertificateEntry(String.valueOf(i), authorities[i]);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            delegate = extended(factory.getTrustManagers());
        } catch (IOException e) {
            throw new GeneralSecurityException(e); // unreachable: an empty store performs no I/O
        }
    }

    private static X509ExtendedTrustManager extended(TrustManager[] managers)
            throws GeneralSecurityException {
        for (TrustManager manager : managers) {
            if (manager instanceof X509ExtendedTrustManager extended) {
                return extended;
            }
        }
        throw new GeneralSecurityException("the JDK provides no X509ExtendedTrustManager");
    }

    private interface Check {
        void run() throws CertificateException;
    }

    private static void check(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            // Keep the cause, which determines the TLS alert that the peer receives.
            throw new UntrustedCertificateException(
                    reason(chain, e), e.getCause() == null ? e : e.getCause());
        }
    }

    private static String reason(X509Certificate[] chain, CertificateException e) {
        Instant now = Instant.now();
        for (X509Certificate certificate : chain) {
            String whose =
                    "the certificate of "
                            + certificate.getSubjectX500Principal()
                            + " "
                            + AlternativeNames.of(certificate);
            if (now.isAfter(certificate.getNotAfter().toInstant())) {
                return whose + " expired on " + certificate.getNotAfter().toInstant();
            }
            if (now.isBefore(certificate.getNotBefore().toInstant())) {
                return whose + " isn't valid before " + certificate.getNotBefore().toInstant();
            }
        }
        X509Certificate first = chain[0];
        Throwable cause = e.getCause();
        return "the certificate of "
                + first.getSubjectX500Principal()
                + " "
                + AlternativeNames.of(first)
                + ", issued by "
                + first.getIssuerX500Principal()
                + ", isn't trusted: "
                + (cause instanceof CertPathValidatorException ? cause : e).getMessage();
    }

    /** A validation failure whose message names the certificate. */
    static final class UntrustedCertificateException extends CertificateException {
        private static final long serialVersionUID = 1;

        UntrustedCertificateException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        try {
            check(chain, () -> delegate.checkClientTrusted(chain, type, engine));
        } catch (CertificateException e) {
            if (!defersClients || engine == null) {
                throw e;
            }
            engine.getHandshakeSession().putValue(REFUSED, true);
        }
    }

    /** Returns false if a handshake has ended although the client's chain was refused. */
    static boolean hasAccepted(SSLEngine engine) {
        return engine.getSession().getValue(REFUSED) == null;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        check(chain, () -> delegate.checkServerTrusted(chain, type, engine));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        check(chain, () -> delegate.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        check(chain, () -> delegate.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        check(chain, () -> delegate.checkClientTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        check(chain, () -> delegate.checkServerTrusted(chain, type));
    }

    /**
     * Returns no issuers. Given a list, a peer with a certificate from another CA would send none,
     * and the error could not name it.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
