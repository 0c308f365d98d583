package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.transport.netty.tls.AlternativeNames;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Decides whether a certificate identifies a node. The transport checks the issuer and the validity
 * period separately.
 *
 * <p>Implementations must be thread-safe and must not block. They are called on the transport's
 * event loop for a peer's certificate, and on the starting or reloading thread for the host's own.
 */
@FunctionalInterface
public interface CertificateNaming {
    /**
     * Accepts a subject alternative name that is either the node id as a DNS name ({@code DNS:n1})
     * or the URI {@code lockstep://CLUSTER/NODE}. Use the URI if one CA serves several clusters.
     * Matching is case-sensitive, without wildcards.
     */
    CertificateNaming ALTERNATIVE_NAMES =
            (certificate, cluster, node) -> {
                List<String> names = names(certificate);
                return names.contains("DNS:" + node)
                        || names.contains("URI:lockstep://" + cluster + "/" + node);
            };

    /**
     * Accepts a certificate for the DNS name or IP address at which a node is listed, in any letter
     * case. It accepts no wildcard, no unlisted node, and no certificate for the hosts of two
     * nodes.
     *
     * @throws IllegalArgumentException if two nodes share a host
     * @since 0.12
     */
    static CertificateNaming listedHosts(List<PeerAddress> peers) {
        return ListedHosts.of(peers);
    }

    /**
     * Returns whether the certificate identifies the node.
     *
     * @param certificate the leaf certificate of a peer or of this host
     * @param cluster the cluster id that its holder claims
     * @param node the node id that its holder claims
     */
    boolean isOf(X509Certificate certificate, ClusterId cluster, NodeId node);

    /**
     * Returns the certificate's DNS and URI subject alternative names in OpenSSL notation, such as
     * {@code DNS:n1}. The list is empty if the extension is absent or malformed.
     */
    static List<String> names(X509Certificate certificate) {
        return AlternativeNames.of(certificate);
    }
}
