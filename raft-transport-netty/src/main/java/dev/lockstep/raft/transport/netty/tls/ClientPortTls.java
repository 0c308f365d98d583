package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.transport.netty.platform.BoundedAllocator;
import dev.lockstep.raft.transport.netty.platform.SharedPool;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** The TLS credentials of either end of a connection between a remote client and a host. */
public final class ClientPortTls {
    private static final long CLOSE_NOTIFY_MILLIS = 100;
    private static final int RECORD_BYTES = 16_000; // see TlsManager

    private record Loaded(Object source, SslContext context, List<X509Certificate> trusted) {}

    private interface Loader {
        /** Returns {@code previous} if the sources are unchanged. */
        Loaded load(@Nullable Loaded previous) throws IOException;
    }

    private final Loader loader;
    private final TlsSettings settings;
    private volatile Loaded current;
    private @Nullable String lastFailure; // guarded by this

    private ClientPortTls(TlsSettings settings, Loader loader) throws IOException {
        this.settings = settings;
        this.loader = loader;
        current = loader.load(null);
    }

    /**
     * Creates the credentials of a port.
     *
     * @param trustKeys the prefix of its TLS keys if it requires client certificates, and otherwise
     *     null. Its CAs must then be named
     */
    public static ClientPortTls forServer(KeySources sources, @Nullable String trustKeys)
            throws IOException {
        return withKey(sources, trustKeys, Credentials::accepting, false);
    }

    /**
     * Like {@link #forServer}, but a handshake succeeds whatever certificate the client presents.
     * The port must ask {@link #identifies} before it relies on one.
     */
    public static ClientPortTls forOpenServer(KeySources sources, @Nullable String trustKeys)
            throws IOException {
        return withKey(sources, trustKeys, Credentials::accepting, true);
    }

    public static ClientPortTls forClient(KeySources sources) throws IOException {
        ClientPortTls client =
                sources.hasKey()
                        ? withKey(sources, null, Credentials::dialling, false)
                        : forAnonymousClient(sources);
        if (client.trusted().isEmpty()) {
            throw new IOException(
                    "a client needs the hosts' CAs, but no trusted certificate is named. Set client.tls.trusted, or call TlsOptions.withTrusted");
        }
        return client;
    }

    /** Creates the credentials of a client that has no certificate. */
    public static ClientPortTls forAnonymousClient(KeySources sources) throws IOException {
        TlsSettings settings = sources.settings();
        return new ClientPortTls(
                settings,
                previous -> {
                    try {
                        List<X509Certificate> trusted =
                                KeyMaterial.readTrusted(sources, List.of(), new HashMap<>());
                        return previous != null && previous.source.equals(trusted)
                                ? previous
                                : new Loaded(
                                        trusted, Credentials.anonymous(trusted, settings), trusted);
                    } catch (GeneralSecurityException | IOException e) {
                        throw new IOException(
                                KeyMaterial.trustSource(sources) + " can't be used: " + e, e);
                    }
                });
    }

    private static ClientPortTls withKey(
            KeySources sources,
            @Nullable String trustKeys,
            Function<Credentials, SslContext> side,
            boolean defersClients)
            throws IOException {
        TlsSettings settings = sources.settings();
        return new ClientPortTls(
                settings,
                previous -> {
                    KeyMaterial next = KeyMaterial.read(sources);
                    if (trustKeys != null) {
                        next.requireNamedTrust(trustKeys);
                    }
                    if (previous != null && previous.source.equals(next)) {
                        return previous;
                    }
                    Instant now = Instant.now();
                    if (previous != null
                            && (now.isAfter(next.notAfter()) || now.isBefore(next.notBefore()))) {
                        throw new IOException(
                                "the new certificate is valid only from "
                                        + next.notBefore()
                                        + " to "
                                        + next.notAfter());
                    }
                    return new Loaded(
                            next,
                            side.apply(
                                    Credentials.of(
                                            next,
                                            next.trusted(),
                                            settings,
                                            SslContext.defaultServerProvider(),
                                            defersClients)),
                            next.trusted());
                });
    }

    public TlsSettings settings() {
        return settings;
    }

    /** Returns the current certificate followed by its issuers; empty if there is none. */
    public List<X509Certificate> chain() {
        return current.source instanceof KeyMaterial material ? material.chain() : List.of();
    }

    /**
     * Returns the certificates now in use, under the port's name.
     *
     * @param admits whether the CAs admit clients. Otherwise only the port's own CA is in use
     */
    public PortCertificates certificates(String port, boolean admits) {
        List<X509Certificate> chain = chain();
        return new PortCertificates(
                port,
                chain,
                trusted().stream()
                        .filter(
                                ca ->
                                        admits
                                                || chain.stream()
                                                        .anyMatch(
                                                                each ->
                                                                        CertificateChains
                                                                                .isIssuedBy(
                                                                                        each, ca)))
                        .toList());
    }

    /** Returns the CAs that are now trusted. */
    public List<X509Certificate> trusted() {
        return List.copyOf(current.trusted);
    }

    /** Returns whether the current CAs may identify clients, which a key store's issuer may not. */
    public boolean identifiesClients() {
        return current.source instanceof KeyMaterial material
                && material.impliedIssuer() == null
                && !material.trusted().isEmpty();
    }

    /** Returns whether the current CAs identify the client of a connection by its chain. */
    public boolean identifies(SSLEngine engine, X509Certificate[] chain) {
        return identifiesClients()
                && PeerTrustManager.hasAccepted(engine)
                && trusts(current.trusted, chain);
    }

    /** Returns whether any of these CAs vouches for a client's chain, which must not be empty. */
    public static boolean trusts(List<X509Certificate> authorities, X509Certificate[] chain) {
        if (authorities.isEmpty()) {
            return false;
        }
        try {
            ((X509TrustManager) PemContext.trust(authorities)[0])
                    .checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
            return true;
        } catch (GeneralSecurityException | IOException untrusted) {
            return false;
        }
    }

    /** Creates a JDK context that has no key, and adds the JDK's CAs unless others were named. */
    public SSLContext trustOnlyContext() throws GeneralSecurityException, IOException {
        SSLContext context = SSLContext.getInstance("TLS");
        List<X509Certificate> trusted = new ArrayList<>(current.trusted);
        if (!identifiesClients()) {
            var factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init((KeyStore) null);
            trusted.addAll(
                    List.of(
                            ((X509TrustManager) factory.getTrustManagers()[0])
                                    .getAcceptedIssuers()));
        }
        context.init(null, PemContext.trust(trusted), null);
        return context;
    }

    /** Reloads changed credentials, and logs each new failure. May block on disk I/O. */
    public synchronized void reload() {
        try {
            Loaded previous = current;
            current = loader.load(previous);
            if (!current.source.equals(previous.source)
                    && current.source instanceof KeyMaterial next) {
                TransportLog.LOG.info(
                        "Loaded the certificate of {}, valid until {}",
                        next.leaf().getSubjectX500Principal(),
                        next.notAfter());
            }
            lastFailure = null;
        } catch (IOException | RuntimeException e) {
            String failure = String.valueOf(e.getMessage());
            if (!failure.equals(lastFailure)) {
                TransportLog.LOG.error(
                        "TLS reload for client connections failed; keeping the current credentials: {}",
                        failure);
            }
            lastFailure = failure;
        }
    }

    /** Creates an engine, which the caller must release. */
    public SSLEngine newEngine() {
        return current.context.newEngine(BoundedAllocator.SHARED);
    }

    /** Creates a handler that has no handshake timeout of its own. */
    public SslHandler handler(Channel channel, Executor work) {
        // OpenSSL needs direct buffers for each call, even if the channel allocates only heap.
        ByteBufAllocator allocator =
                channel.alloc().isDirectBufferPooled()
                        ? SharedPool.replaceDefault(channel.alloc())
                        : BoundedAllocator.SHARED;
        SslHandler handler = new QuietSslHandler(current.context.newEngine(allocator), work);
        handler.setHandshakeTimeoutMillis(0);
        handler.setWrapDataSize(RECORD_BYTES);
        handler.setCloseNotifyFlushTimeoutMillis(CLOSE_NOTIFY_MILLIS);
        return handler;
    }

    /**
     * Returns one of {@code authorities} that is, or has issued, a CA trusted here or a certificate
     * in {@code chain}; null if there is none.
     */
    public @Nullable X509Certificate sharedAuthority(
            List<X509Certificate> authorities, List<X509Certificate> chain) {
        for (X509Certificate authority : authorities) {
            if (Stream.concat(current.trusted.stream(), chain.stream())
                    .anyMatch(
                            each ->
                                    each.getPublicKey().equals(authority.getPublicKey())
                                            || CertificateChains.isIssuedBy(each, authority))) {
                return authority;
            }
        }
        return null;
    }
}
