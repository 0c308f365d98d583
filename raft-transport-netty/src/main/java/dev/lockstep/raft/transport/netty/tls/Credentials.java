package dev.lockstep.raft.transport.netty.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;

/** The TLS contexts for new connections, and the key material that they were built from. */
record Credentials(SslContext accepting, SslContext dialling, KeyMaterial material) {

    /**
     * Builds the contexts.
     *
     * @param trusted the certificates that a peer's chain must lead to
     * @param preferred the provider to use if it supports the settings and the keys
     */
    static Credentials of(
            KeyMaterial material,
            List<X509Certificate> trusted,
            TlsSettings settings,
            SslProvider preferred)
            throws IOException {
        return of(material, trusted, settings, preferred, false);
    }

    /** Builds contexts that, if {@code defersClients}, leave a client's chain unchecked. */
    static Credentials of(
            KeyMaterial material,
            List<X509Certificate> trusted,
            TlsSettings settings,
            SslProvider preferred,
            boolean defersClients)
            throws IOException {
        // Netty's BoringSSL binding ignores a choice of TLS 1.3 suites and has no EdDSA.
        SslProvider provider =
                settings.ciphers().isEmpty() && !material.usesEdDsa() ? preferred : SslProvider.JDK;
        X509Certificate[] chain = material.chain().toArray(X509Certificate[]::new);
        SslContextBuilder server =
                SslContextBuilder.forServer(material.key(), chain).clientAuth(ClientAuth.REQUIRE);
        SslContextBuilder client = client().keyManager(material.key(), chain);
        try {
            PeerTrustManager trust =
                    new PeerTrustManager(trusted.toArray(X509Certificate[]::new), defersClients);
            return new Credentials(
                    context(server, trust, settings, provider),
                    context(client, trust, settings, provider),
                    material);
        } catch (GeneralSecurityException e) {
            throw new IOException("The trusted CAs can't be used: " + e.getMessage(), e);
        }
    }

    /** Creates the context of a client that has no certificate. */
    static SslContext anonymous(List<X509Certificate> trusted, TlsSettings settings)
            throws IOException, GeneralSecurityException {
        return context(
                client(),
                new PeerTrustManager(trusted.toArray(X509Certificate[]::new), false),
                settings,
                SslProvider.JDK);
    }

    private static SslContextBuilder client() {
        SslContextBuilder client = SslContextBuilder.forClient();
        try {
            client.endpointIdentificationAlgorithm(null); // a certificate names a node, not a host
        } catch (NoSuchMethodError ignored) {
            // Older releases of Netty 4.1 lack the method, and do not verify host names by default.
        }
        return client;
    }

    private static SslContext context(
            SslContextBuilder builder,
            PeerTrustManager trust,
            TlsSettings settings,
            SslProvider provider)
            throws IOException {
        SslContext context =
                builder.sslProvider(provider)
                        .trustManager(trust)
                        .protocols(settings.protocols())
                        .ciphers(
                                settings.ciphers().isEmpty() ? null : settings.ciphers(),
                                IdentityCipherSuiteFilter.INSTANCE)
                        .sessionTimeout(1) // a resumed session would skip certificate validation
                        .build();
        try { // detects an unknown protocol or cipher before the first connection
            ReferenceCountUtil.release(context.newEngine(ByteBufAllocator.DEFAULT));
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "TLS with protocols "
                            + settings.protocols()
                            + " and ciphers "
                            + settings.ciphers()
                            + " is not supported: "
                            + e.getMessage(),
                    e);
        }
        return context;
    }
}
