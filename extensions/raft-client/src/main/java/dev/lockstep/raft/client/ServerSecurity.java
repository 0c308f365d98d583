package dev.lockstep.raft.client;

import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** How a server authenticates and authorizes its clients. */
record ServerSecurity(
        @Nullable ClientPortTls tls,
        boolean acceptsBoth,
        boolean needsCertificate,
        List<Authorizer> authorizers) {
    /**
     * Checks that client certificates are useless on the peer port. That port admits unlisted
     * nodes, so any certificate from a CA that it trusts could join the cluster.
     *
     * @param chain a client's chain, or empty to check only the trusted CAs
     * @return the problem, or null if there is none
     */
    @Nullable String conflictWithPeers(RaftHost host, List<X509Certificate> chain) {
        X509Certificate shared =
                tls == null || !needsCertificate
                        ? null
                        : tls.sharedAuthority(host.transport().trustedAuthorities(), chain);
        return shared == null
                ? null
                : "the peer port trusts the CA "
                        + shared.getSubjectX500Principal()
                        + ", which also vouches for clients, so a client could act as a peer."
                        + " Issue client certificates from a separate CA, or use tokens with"
                        + " client-server.client-certificates=false";
    }

    /** The default method reports no CAs, also in a wrapper around a transport with TLS. */
    static void requireKnownPeerAuthorities(Transport transport) {
        try {
            if (transport.getClass().getMethod("trustedAuthorities").isDefault()) {
                throw new IllegalArgumentException(
                        "the transport "
                                + transport.getClass().getName()
                                + " does not say which CAs it trusts, so a client's certificate might"
                                + " also admit it as a peer. Override trustedAuthorities(): forward it"
                                + " in a wrapper, or return an empty list if peers have no TLS");
            }
        } catch (NoSuchMethodException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
