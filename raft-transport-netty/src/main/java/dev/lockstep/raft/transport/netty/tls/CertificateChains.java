package dev.lockstep.raft.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/** Relates certificates to their keys and issuers. */
final class CertificateChains {
    static final String KEY_MISMATCH =
            "its key does not match the certificate, or is of an unsupported type. "
                    + "Use a matching RSA, EC (P-256, P-384, P-521) or EdDSA pair";

    private CertificateChains() {}

    /**
     * Returns the certificate of {@code key} followed by its issuers, without duplicates and
     * unrelated certificates. Among alternatives, the first one that is valid now wins.
     */
    static List<X509Certificate> ordered(PublicKey key, List<X509Certificate> certificates) {
        List<X509Certificate> unused = new ArrayList<>(new LinkedHashSet<>(certificates));
        Instant now = Instant.now();
        unused.sort(Comparator.comparing(each -> !isValid(each, now)));
        List<X509Certificate> chain = new ArrayList<>();
        Optional<X509Certificate> next =
                unused.stream().filter(each -> each.getPublicKey().equals(key)).findFirst();
        while (next.isPresent()) {
            X509Certificate last = next.get();
            chain.add(last);
            unused.remove(last);
            next = unused.stream().filter(each -> isIssuedBy(last, each)).findFirst();
        }
        return List.copyOf(chain);
    }

    private static boolean isValid(X509Certificate certificate, Instant now) {
        return !now.isBefore(certificate.getNotBefore().toInstant())
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
        if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false; // a rotated CA often keeps its name
        }
    }

    static boolean isPair(PrivateKey key, PublicKey publicKey) {
        byte[] message = {1}; // JDK 17 fails to verify an EdDSA signature of no data
        try {
            Signature signature =
                    Signature.getInstance(
                            switch (publicKey.getAlgorithm()) {
                                case "RSA" -> "SHA256withRSA";
                                case "EC" -> "SHA256withECDSA";
                                default -> publicKey.getAlgorithm();
                            });
            signature.initSign(key);
            signature.update(message);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(message);
            return signature.verify(signed);
        } catch (GeneralSecurityException | ProviderException e) {
            return false; // the keys differ in size, curve or algorithm
        }
    }
}
