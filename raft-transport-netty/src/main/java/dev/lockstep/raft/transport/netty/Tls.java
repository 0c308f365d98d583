package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import io.netty.channel.Channel;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A host's side of mutual TLS. Who can show no trusted certificate doesn't get as far as the
 * handshake of {@link Handshake}; who gets there must be the node that its certificate names.
 */
final class Tls {
    private static final Logger LOG = PeerConnection.LOG;

    /** A dead socket doesn't take the word that ends TLS, and its node is to be dialled soon. */
    private static final long FAREWELL_MILLIS = 100;

    /**
     * What is encrypted at once. The JDK takes some bytes less than the 16 KiB that a record may
     * have; given those, Netty ties the end of each write to that of the next one, and none would
     * be seen to end before all have.
     */
    private static final int RECORD_BYTES = 16_000;

    /** So long before its end a certificate is warned of, at each look at the files. */
    private static final Duration SOON = Duration.ofDays(7);

    private static final Duration WARNED = Duration.ofDays(1);

    private final TlsOptions options;
    private final SslProvider provider;
    private final HostIdentity self;
    private final ReentrantLock reading = new ReentrantLock();
    private Instant warned = Instant.MIN; // guarded by reading
    private volatile Credentials current;

    /**
     * Reads the files. A certificate that has expired is taken here, since a host that runs picks
     * up its successor.
     *
     * @throws IOException when they can't be used; names the file and why
     */
    Tls(TlsOptions options, SslProvider provider, HostIdentity self) throws IOException {
        this.options = options;
        this.provider = provider;
        this.self = self;
        current = credentials(KeyMaterial.read(options));
        warnOfRefusal(current.material());
        warnOfEnd();
    }

    /** Looks whether the files have changed. May wait for the disk. */
    void look() {
        if (!reading.tryLock()) {
            return; // the last look still waits
        }
        try {
            KeyMaterial next = KeyMaterial.read(options);
            if (!next.equals(current.material())) {
                take(next);
            }
        } catch (IOException | RuntimeException e) {
            LOG.error(
                    "{}: keeps its certificate, valid until {}, since the new files can't be used: {}",
                    self.node(),
                    expiry(),
                    e.getMessage());
        } finally {
            warnOfEnd();
            reading.unlock();
        }
    }

    /** The same at once, and whether they have changed or not. */
    void reload() throws IOException {
        reading.lock();
        try {
            take(KeyMaterial.read(options));
        } finally {
            reading.unlock();
        }
    }

    private void take(KeyMaterial next) throws IOException {
        Credentials credentials = credentials(next);
        Instant now = Instant.now();
        if (next.notAfter().isBefore(now)) {
            throw unusable("it, or an intermediate one in it, expired on " + next.notAfter());
        }
        if (next.notBefore().isAfter(now)) {
            throw new IOException(
                    KeyMaterial.certificateSource(options)
                            + " can't be used yet: it isn't valid before "
                            + next.notBefore());
        }
        KeyMaterial previous = current.material();
        String refusal = new ReloadCheck(options, provider).refusal(previous, next);
        if (refusal != null) {
            throw unusable("peers would refuse it: " + refusal);
        }
        current = credentials;
        LOG.info("{}: new connections use the certificate valid until {}", self.node(), expiry());
        warnOfRefusal(next);
        if (next.isAnchored()
                && !new KeyMaterial(next.key(), next.chain(), previous.trusted()).isAnchored()) {
            LOG.warn(
                    "{}: the CA of its certificate is newly trusted. Peers refuse new connections"
                            + " until they trust it too",
                    self.node());
        }
    }

    private Credentials credentials(KeyMaterial material) throws IOException {
        if (!options.naming().isOf(material.leaf(), self.cluster(), self.node())) {
            throw unusable(
                    "its names are "
                            + CertificateNaming.names(material.leaf())
                            + ", and none of them is that of node "
                            + self.node()
                            + " of cluster "
                            + self.cluster()
                            + ". Issue a certificate that names this node in its subjectAltName");
        }
        return Credentials.of(material, material.trusted(), options, provider);
    }

    private IOException unusable(String reason) {
        return new IOException(
                KeyMaterial.certificateSource(options) + " can't be used: " + reason);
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
                    KeyMaterial.certificateSource(options),
                    problem);
        }
    }

    private void warnOfEnd() {
        Instant now = Instant.now();
        if (expiry().isBefore(now.plus(SOON)) && warned.isBefore(now.minus(WARNED))) {
            warned = now;
            LOG.warn(
                    "{}: the certificate in {} is valid until {}. No new connection is possible after that, until there is"
                            + " another one",
                    self.node(),
                    KeyMaterial.certificateSource(options),
                    expiry());
        }
    }

    /** When this host's certificate ends, or the first of those that vouch for it. */
    Instant expiry() {
        return current.material().notAfter();
    }

    Duration reloadInterval() {
        return options.reloadInterval();
    }

    /**
     * What stands between the socket and a connection.
     *
     * @param work runs what a loop shouldn't: signatures, and the check of certificates
     */
    SslHandler handler(Channel channel, boolean dials, Executor work) {
        Credentials with = current;
        SslHandler handler =
                (dials ? with.dialling() : with.accepting()).newHandler(channel.alloc(), work);
        handler.setHandshakeTimeoutMillis(0); // the connection has one for all of its handshake
        handler.setWrapDataSize(RECORD_BYTES);
        handler.setCloseNotifyFlushTimeoutMillis(FAREWELL_MILLIS);
        return handler;
    }

    /** Why the other side isn't taken for who it says it is; null when it is. */
    @Nullable Fault faultOf(HostIdentity claimed, Channel channel, String where) {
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
            if (options.naming().isOf(shown, claimed.cluster(), claimed.node())) {
                return null;
            }
            reason = "its certificate is that of " + CertificateNaming.names(shown);
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            reason = String.valueOf(e.getMessage());
        }
        return fault(
                where
                        + " says to "
                        + self.node()
                        + " that it is node "
                        + claimed.node()
                        + " of cluster "
                        + claimed.cluster()
                        + ", but "
                        + reason
                        + ". Give each node a certificate of its own.");
    }

    /**
     * Why two hosts came to no TLS connection.
     *
     * @param peer the other one, as far as it is known
     * @return null when the connection just broke
     */
    static @Nullable Fault faultOf(Throwable failure, NodeId self, String peer) {
        boolean isBroken =
                failure.getCause() instanceof IOException broken
                        && !(broken instanceof SSLException);
        if (!(failure instanceof SSLException) || isBroken) {
            return null;
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof TlsTrust.Distrusted) {
                return fault(self + " refused " + peer + ": " + cause.getMessage() + ".");
            }
        }
        return fault(
                failure instanceof NotSslRecordException
                        ? peer
                                + " doesn't speak TLS, as "
                                + self
                                + " does. Give all hosts of a cluster TLS, or none."
                        : self
                                + " and "
                                + peer
                                + " came to no TLS connection: "
                                + failure.getMessage()
                                + ". An alert that was received speaks of the certificate of "
                                + self
                                + ", or of its protocols and ciphers.");
    }

    static Fault fault(String text) {
        return new Fault(Fault.Code.PEER_AUTH_FAILED, text + " No message was exchanged.");
    }
}
