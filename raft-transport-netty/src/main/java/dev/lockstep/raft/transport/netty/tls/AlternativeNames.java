package dev.lockstep.raft.transport.netty.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** Reads a certificate's subject alternative names. */
public final class AlternativeNames {
    private AlternativeNames() {}

    /** Returns the DNS names and URIs in OpenSSL notation; none if the extension is malformed. */
    public static List<String> of(X509Certificate certificate) {
        List<String> names = new ArrayList<>();
        try {
            var alternatives = certificate.getSubjectAlternativeNames();
            if (alternatives != null) {
                for (List<?> name : alternatives) { // RFC 5280 type, then value
                    if (name.get(0).equals(2)) {
                        names.add("DNS:" + name.get(1));
                    } else if (name.get(0).equals(6)) {
                        names.add("URI:" + name.get(1));
                    }
                }
            }
        } catch (CertificateParsingException e) {
            return List.of();
        }
        return names;
    }
}
