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
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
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
        return withKey(sources, trustKeys, Credentials::accepting);
    }

    public static ClientPortTls forClient(KeySources sources) throws IOException {
        return withKey(sources, null, Credentials::dialling);
    }

    /** Creates the credentials of a client that has no certificate and trusts a PEM file. */
    public static ClientPortTls forAnonymousClient(KeySources sources) throws IOException {
        Path trustedPem = sources.trusted();
        TlsSettings settings = sources.settings();
        return new ClientPortTls(
                settings,
                previous -> {
                    try {
                        List<X509Certificate> trusted =
                                Pem.certificates(Files.readAllBytes(trustedPem));
                        return previous != null && previous.source.equals(trusted)
                                ? previous
                                : new Loaded(
                                        trusted, Credentials.anonymous(trusted, settings), trusted);
                    } catch (GeneralSecurityException | IOException e) {
                        throw new IOException(trustedPem + " can't be used: " + e, e);
                    }
                });
    }

    private static ClientPortTls withKey(
            KeySources sources, @Nullable String trustKeys, Function<Credentials, SslContext> side)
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
                                            SslContext.defaultServerProvider())),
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

    /** Returns the certificates now in use, under the port's name. */
    public PortCertificates certificates(String port) {
        return new PortCertificates(port, chain(), trusted());
    }

    /** Returns the CAs that are now trusted. */
    public List<X509Certificate> trusted() {
        return List.copyOf(current.trusted);
    }

    /** Returns whether the current CAs may identify clients, which a key store's issuer may not. */
    public boolean identifiesClients() {
        return current.source instanceof KeyMaterial material && material.impliedIssuer() == null;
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

    /** Creates a JDK context that trusts the current CAs and presents no certificate. */
    public SSLContext trustOnlyContext() throws GeneralSecurityException, IOException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, PemContext.trust(current.trusted), null);
        return context;
    }

    /** Reloads changed credentials, and logs a failure. May block on disk I/O. */
    public synchronized void reload() {
        try {
            current = loader.load(current);
        } catch (IOException | RuntimeException e) {
            TransportLog.LOG.error(
                    "TLS reload for client connections failed; keeping the current credentials: {}",
                    e.getMessage());
        }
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
