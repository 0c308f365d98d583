package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.channel.Channel;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Manages a host's mutual TLS: loads and reloads credentials, creates handlers, and checks that a
 * peer's certificate names the node that it claims to be. A peer without a trusted certificate
 * never reaches the Lockstep handshake.
 */
public final class TlsManager {
    private static final Logger LOG = TransportLog.LOG;

    /** Short, because a dead socket never accepts close_notify and would delay the reconnect. */
    private static final long CLOSE_NOTIFY_MILLIS = 100;

    /**
     * The bytes encrypted at a time. The JDK consumes slightly less than the 16 KiB record limit.
     * Given a full 16 KiB, Netty chains each write's completion to the next, and no write completes
     * until all have.
     */
    private static final int RECORD_BYTES = 16_000;

    /** How long before expiry the daily warnings start. */
    private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(7);

    private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

    private final KeySources sources;
    private final TlsSettings settings;
    private final SslProvider provider;
    private final HostIdentity self;
    private final ReentrantLock reloadLock = new ReentrantLock();
    private Instant warned = Instant.MIN; // guarded by reloadLock
    private volatile Credentials current;

    /**
     * Loads the credentials. An expired certificate is accepted here, so that the host can start
     * and pick up its replacement.
     *
     * @throws IOException if a source is unusable; names it and the reason
     */
    public TlsManager(KeySources sources, SslProvider provider, HostIdentity self)
            throws IOException {
        this.sources = sources;
        this.settings = sources.settings();
        this.provider = provider;
        this.self = self;
        current = credentials(KeyMaterial.read(sources).requireNamedTrust("tls."));
        warnOfRefusal(current.material());
        warnOfExpiry();
    }

    /** Reloads the credentials if they have changed, and logs a failure. May block on disk I/O. */
    public void reloadIfChanged() {
        if (!reloadLock.tryLock()) {
            return; // another reload is still running
        }
        try {
            KeyMaterial next = KeyMaterial.read(sources).requireNamedTrust("tls.");
            if (!next.equals(current.material())) {
                install(next);
            }
        } catch (IOException | RuntimeException e) {
            LOG.error(
                    "{}: TLS reload failed; keeping the current certificate, valid until {}: {}",
                    self.node(),
                    expiry(),
                    LogText.reason(e));
        } finally {
            warnOfExpiry();
            reloadLock.unlock();
        }
    }

    /** Reloads the credentials, whether or not they have changed. */
    public void reload() throws IOException {
        reloadLock.lock();
        try {
            install(KeyMaterial.read(sources).requireNamedTrust("tls."));
        } finally {
            reloadLock.unlock();
        }
    }

    private void install(KeyMaterial next) throws IOException {
        Credentials credentials = credentials(next);
        Instant now = Instant.now();
        if (next.notAfter().isBefore(now)) {
            throw unusable(
                    "the certificate or one of its intermediates expired on " + next.notAfter());
        }
        if (next.notBefore().isAfter(now)) {
            throw new IOException(
                    KeyMaterial.certificateSource(sources)
                            + " can't be used yet: it isn't valid before "
                            + next.notBefore());
        }
        KeyMaterial previous = current.material();
        String refusal = new ReloadCheck(settings, provider).refusal(previous, next);
        if (refusal != null) {
            throw unusable("peers would refuse it: " + refusal);
        }
        current = credentials;
        LOG.info("{}: new connections use the certificate valid until {}", self.node(), expiry());
        warnOfRefusal(next);
        if (next.isAnchored()
                && !new KeyMaterial(next.key(), next.chain(), previous.trusted(), null)
                        .isAnchored()) {
            LOG.warn(
                    "{}: the CA of its certificate is newly trusted. Peers refuse new connections"
                            + " until they trust it too",
                    self.node());
        }
    }

    private Credentials credentials(KeyMaterial material) throws IOException {
        if (!settings.naming().isOf(material.leaf(), self.cluster(), self.node())) {
            throw unusable(
                    "its names are "
                            + AlternativeNames.of(material.leaf())
                            + ", and none of them identifies node "
                            + self.node()
                            + " of cluster "
                            + self.cluster()
                            + ". Issue a certificate that names this node in its subjectAltName. One for its host in peers needs transport.certificate-naming=host on all nodes, and must name no other node's host");
        }
        return Credentials.of(material, material.trusted(), settings, provider);
    }

    private IOException unusable(String reason) {
        return new IOException(
                KeyMaterial.certificateSource(sources) + " can't be used: " + reason);
    }

    /** Only warns, because peers may trust other CAs than this host does. */
    private void warnOfRefusal(KeyMaterial material) {
        String problem = ReloadCheck.usageProblem(material);
        if (problem == null && !material.isAnchored()) {
            problem = ReloadCheck.pathProblem(material, material.trusted());
        }
        if (problem != null) {
            LOG.warn(
                    "{}: peers may refuse the certificate in {}: {}",
                    self.node(),
                    KeyMaterial.certificateSource(sources),
                    problem);
        }
    }

    private void warnOfExpiry() {
        Instant now = Instant.now();
        // As for the host's finding, automatic renewal is late only after 96% of the lifetime.
        Duration notice = Duration.between(current.material().notBefore(), expiry()).dividedBy(25);
        if (expiry().isBefore(now.plus(EXPIRY_WARNING_PERIOD))
                && expiry().isBefore(now.plus(notice))
                && warned.isBefore(now.minus(WARNING_INTERVAL))) {
            warned = now;
            LOG.warn(
                    "{}: the certificate in {} is valid until {}. Renew it: new "
                            + "connections fail after that time",
                    self.node(),
                    KeyMaterial.certificateSource(sources),
                    expiry());
        }
    }

    /** Returns the earliest expiry of this host's certificate and its intermediates. */
    public Instant expiry() {
        return current.material().notAfter();
    }

    public List<X509Certificate> chain() {
        return current.material().chain();
    }

    public List<X509Certificate> trusted() {
        return List.copyOf(current.material().trusted());
    }

    public Duration reloadInterval() {
        return settings.reloadInterval();
    }

    /**
     * Creates the TLS handler for a new connection.
     *
     * @param work runs signing and certificate validation off the event loop
     */
    public SslHandler handler(Channel channel, boolean dials, Executor work) {
        Credentials with = current;
        SslHandler handler =
                new QuietSslHandler(
                        (dials ? with.dialling() : with.accepting()).newEngine(channel.alloc()),
                        work);
        handler.setHandshakeTimeoutMillis(0); // the connection's handshake timeout covers TLS
        handler.setWrapDataSize(RECORD_BYTES);
        handler.setCloseNotifyFlushTimeoutMillis(CLOSE_NOTIFY_MILLIS);
        return handler;
    }

    /** Returns a fault if the peer's certificate does not prove its claimed identity, or null. */
    public @Nullable Fault faultOf(HostIdentity claimed, Channel channel, String where) {
        String reason;
        try {
            X509Certificate shown =
                    (X509Certificate)
                            channel.pipeline()
                                    .get(SslHandler.class)
                                    .engine()
                                    .getSession()
                                    .getPeerCertificates()[0];
            shown.checkValidity();
            if (settings.naming().isOf(shown, claimed.cluster(), claimed.node())) {
                return null;
            }
            reason = "its certificate names " + AlternativeNames.of(shown);
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            reason = LogText.reason(e);
        }
        return fault(
                where
                        + " identified itself to "
                        + self.node()
                        + " as node "
                        + claimed.node()
                        + " of cluster "
                        + claimed.cluster()
                        + ", but "
                        + reason
                        + ". Give each node its own valid certificate, and all nodes the same transport.certificate-naming.");
    }

    /**
     * Explains a failed TLS handshake.
     *
     * @param peer a description of the other side
     * @return null if the connection merely broke
     */
    public static @Nullable Fault faultOf(Throwable failure, NodeId self, String peer) {
        boolean isBroken =
                failure.getCause() instanceof IOException broken
                        && !(broken instanceof SSLException);
        if (!(failure instanceof SSLException) || isBroken) {
            return null;
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof PeerTrustManager.UntrustedCertificateException) {
                return fault(self + " refused " + peer + ": " + LogText.reason(cause) + ".");
            }
        }
        return fault(
                failure instanceof NotSslRecordException
                        ? peer
                                + " does not use TLS, but "
                                + self
                                + " does. Enable TLS on all hosts of a cluster, or on none."
                        : "the TLS handshake between "
                                + self
                                + " and "
                                + peer
                                + " failed: "
                                + LogText.reason(failure)
                                + ". If an alert was received, check the certificate, protocols"
                                + " and ciphers of "
                                + self
                                + ", and the CAs that the peer trusts.");
    }

    public static Fault fault(String text) {
        return new Fault(Fault.Code.PEER_AUTH_FAILED, text + " No message was exchanged.");
    }
}
