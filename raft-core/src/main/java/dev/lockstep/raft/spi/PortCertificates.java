package dev.lockstep.raft.spi;

import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The certificates that one of a host's ports now uses, which may differ from its files.
 *
 * @param port the port's name, such as {@code transport}, {@code client} or {@code admin}
 * @param chain the port's own certificate, followed by its issuers
 * @param trusted the CAs that verify the other side
 */
public record PortCertificates(
        String port, List<X509Certificate> chain, List<X509Certificate> trusted) {
    public PortCertificates {
        chain = List.copyOf(chain);
        trusted = List.copyOf(trusted);
    }

    /** Returns the port's certificate and its issuers below a root or a trusted key. */
    public List<X509Certificate> own() {
        return chain.stream()
                .takeWhile(each -> each.equals(chain.get(0)) || !isAnchor(each))
                .toList();
    }

    /** The other side uses its own copy of a root, whatever the chain has. */
    private boolean isAnchor(X509Certificate issuer) {
        return issuer.getSubjectX500Principal().equals(issuer.getIssuerX500Principal())
                || trusted.stream().anyMatch(ca -> ca.getPublicKey().equals(issuer.getPublicKey()));
    }

    /** Returns the trusted CAs, without the port's own certificate if that is self-signed. */
    public List<X509Certificate> authorities() {
        return trusted.stream().filter(each -> chain.indexOf(each) != 0).toList();
    }
}
