package dev.lockstep.raft.client;

import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.NettyTransport;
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
                        : tls.sharedAuthority(peerAuthorities(host), chain);
        return shared == null
                ? null
                : "the peer port trusts the CA "
                        + shared.getSubjectX500Principal()
                        + ", which also vouches for clients, so a client could act as a peer."
                        + " Issue client certificates from a separate CA, or use tokens with"
                        + " client-server.client-certificates=false";
    }

    static List<X509Certificate> peerAuthorities(RaftHost host) {
        return host.transport() instanceof NettyTransport netty
                ? netty.trustedAuthorities()
                : List.of();
    }
}
