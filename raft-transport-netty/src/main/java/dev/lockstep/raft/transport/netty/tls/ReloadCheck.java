package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.transport.netty.platform.SharedPool;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Predicts whether peers would refuse a new certificate, assuming that they are configured like
 * this host. A check that the current certificate fails too is skipped: either the assumption is
 * wrong, or keeping the current certificate gains nothing.
 */
final class ReloadCheck {
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_PURPOSE = "2.5.29.37.0";

    private final TlsSettings settings;
    private final SslProvider provider;

    ReloadCheck(TlsSettings settings, SslProvider provider) {
        this.settings = settings;
        this.provider = provider;
    }

    /** Returns why {@code next} must not replace {@code current}, or null if it may. */
    @Nullable String refusal(KeyMaterial current, KeyMaterial next) throws IOException {
        if (next.chain().equals(current.chain())) {
            return null; // removing a CA must always take effect
        }
        String usage = usageProblem(next);
        if (usage != null && usageProblem(current) == null) {
            return usage;
        }
        // During a CA rotation, peers have either version of the trusted CAs.
        String path = pathProblem(next, next.trusted());
        if (path != null
                && usage == null
                && pathProblem(next, current.trusted()) != null
                && (current.isAnchored() || dropsIntermediate(current, next))) {
            return path;
        }
        KeyMaterial peer = new KeyMaterial(current.key(), current.chain(), next.trusted(), null);
        String handshake = handshakeProblem(next, peer);
        return handshake != null && handshakeProblem(peer, peer) == null ? handshake : null;
    }

    /** Returns why the certificate cannot serve both ends of a connection, or null. */
    static @Nullable String usageProblem(KeyMaterial material) {
        X509Certificate leaf = material.leaf();
        if (material.trusted().contains(leaf)) {
            return null; // the JDK does not check the usage of a pinned certificate
        }
        try {
            List<String> purposes = leaf.getExtendedKeyUsage();
            if (purposes != null
                    && !purposes.contains(ANY_PURPOSE)
                    && !purposes.containsAll(List.of(SERVER_AUTH, CLIENT_AUTH))) {
                return "its extended key usage is too narrow. Issue it for serverAuth and clientAuth";
            }
        } catch (GeneralSecurityException e) {
            return "its extended key usage is malformed: " + e.getMessage();
        }
        boolean[] usage = leaf.getKeyUsage();
        return usage == null || usage[0] ? null : "its key usage must include digitalSignature";
    }

    /** Returns why a peer that trusts {@code authorities} refuses the chain, or null. */
    static @Nullable String pathProblem(KeyMaterial material, List<X509Certificate> authorities) {
        String failure = validate(material, authorities);
        return failure == null
                ? null
                : failure
                        + ". Include every intermediate certificate, and trust a new CA on all hosts first";
    }

    private static @Nullable String validate(
            KeyMaterial material, List<X509Certificate> authorities) {
        X509Certificate[] chain = material.chain().toArray(X509Certificate[]::new);
        try {
            PeerTrustManager trust =
                    new PeerTrustManager(authorities.toArray(X509Certificate[]::new), false);
            trust.checkClientTrusted(chain, "UNKNOWN"); // the authentication type of TLS 1.3
            trust.checkServerTrusted(chain, "UNKNOWN");
            return null;
        } catch (GeneralSecurityException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static boolean dropsIntermediate(KeyMaterial current, KeyMaterial next) {
        X509Certificate top = next.chain().get(next.chain().size() - 1);
        return !CertificateChains.isIssuedBy(top, top)
                && current.chain().stream()
                        .anyMatch(
                                each ->
                                        CertificateChains.isIssuedBy(top, each)
                                                && !CertificateChains.isIssuedBy(each, each));
    }

    /** Finds keys that the protocols, the ciphers or the peer's provider cannot use. */
    private @Nullable String handshakeProblem(KeyMaterial host, KeyMaterial peer)
            throws IOException {
        Credentials ours = pinning(host, peer);
        Credentials theirs = pinning(peer, host);
        Throwable failure = handshake(theirs.dialling(), ours.accepting());
        if (failure == null) {
            failure = handshake(ours.dialling(), theirs.accepting());
        }
        return failure == null
                ? null
                : "a trial handshake with its "
                        + host.key().getAlgorithm()
                        + " key failed: "
                        + failure.getMessage()
                        + ". Use a key type that the protocols, ciphers and TLS provider of all hosts support";
    }

    /** Trusts the other side's certificate directly, so that only the algorithms are tested. */
    private Credentials pinning(KeyMaterial own, KeyMaterial other) throws IOException {
        return Credentials.of(own, List.of(other.leaf()), settings, provider);
    }

    /** Runs a handshake in memory and returns its failure, or null. */
    private static @Nullable Throwable handshake(SslContext dialling, SslContext accepting) {
        EmbeddedChannel client = new EmbeddedChannel();
        EmbeddedChannel server = new EmbeddedChannel();
        client.config().setAllocator(SharedPool.replaceDefault(client.alloc()));
        server.config().setAllocator(SharedPool.replaceDefault(server.alloc()));
        try {
            server.pipeline().addLast(accepting.newHandler(server.alloc()));
            client.pipeline().addLast(dialling.newHandler(client.alloc()));
            while (!client.outboundMessages().isEmpty()) {
                transfer(client, server);
                transfer(server, client);
            }
            return null;
        } catch (DecoderException e) {
            return Objects.requireNonNullElse(e.getCause(), e);
        } finally {
            for (EmbeddedChannel channel : List.of(client, server)) {
                var unused = channel.pipeline().close();
                channel.runPendingTasks();
                channel.releaseOutbound();
            }
        }
    }

    private static void transfer(EmbeddedChannel from, EmbeddedChannel to) {
        while (!from.outboundMessages().isEmpty()) {
            to.writeInbound(from.outboundMessages().remove());
        }
    }
}
