package dev.lockstep.raft.admin.http;

import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a connection's client certificate is still trusted. A reload can remove its CA
 * while a watch waits or a backup is sent. A token is checked only when a request arrives.
 * Thread-safe.
 */
final class ClientTrust {
    static final String LOST = "the client certificate is no longer trusted; the data is withheld";

    private final @Nullable ClientPortTls tls;
    private List<X509Certificate> checkedAuthorities;
    private X509Certificate @Nullable [] chain;

    /** Must be called before the handshake. */
    ClientTrust(@Nullable ClientPortTls tls) {
        this.tls = tls;
        checkedAuthorities = tls == null ? List.of() : tls.trusted();
    }

    /** Records the trusted certificate, if any, that the client has presented. */
    synchronized void watch(@Nullable SslHandler ssl) {
        chain = chainOf(ssl, tls);
    }

    /** The handshake accepts any certificate. One that is not trusted counts as none. */
    static X509Certificate @Nullable [] chainOf(
            @Nullable SslHandler ssl, @Nullable ClientPortTls tls) {
        if (ssl == null || tls == null) {
            return null;
        }
        try {
            X509Certificate[] chain =
                    Stream.of(ssl.engine().getSession().getPeerCertificates())
                            .map(X509Certificate.class::cast)
                            .toArray(X509Certificate[]::new);
            return tls.identifies(ssl.engine(), chain) ? chain : null;
        } catch (SSLPeerUnverifiedException noCertificate) {
            return null;
        }
    }

    synchronized boolean holds() {
        if (tls == null || chain == null) {
            return true;
        }
        List<X509Certificate> authorities = tls.trusted();
        if (!authorities.equals(checkedAuthorities) && !ClientPortTls.trusts(authorities, chain)) {
            return false;
        }
        checkedAuthorities = authorities;
        return true;
    }
}
