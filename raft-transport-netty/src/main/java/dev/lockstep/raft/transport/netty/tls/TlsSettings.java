package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;

/** The values of the exported {@code TlsOptions} other than its files and key stores. */
public record TlsSettings(
        List<String> protocols, List<String> ciphers, Duration reloadInterval, Naming naming) {
    /** Decides whether a certificate identifies a node; see {@code CertificateNaming}. */
    public interface Naming {
        boolean isOf(X509Certificate certificate, ClusterId cluster, NodeId node);
    }
}
