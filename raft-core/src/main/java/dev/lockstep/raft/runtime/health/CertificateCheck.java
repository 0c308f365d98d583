package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.spi.PortCertificates;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Checks the dates of the certificates of all ports. */
public final class CertificateCheck {
    private static final String NAME = "certificates";
    private static final long MAX_NOTICE_MILLIS = Duration.ofDays(30).toMillis();

    /** A trust store can hold hundreds of CAs. */
    private static final int MAX_WARNINGS = 10;

    /**
     * A certificate of a port.
     *
     * @param trusted whether it is a trusted CA, rather than part of the port's own chain
     * @param issuer whether it is above the leaf of a chain
     * @param key the public key
     */
    record Certificate(
            String port,
            boolean trusted,
            boolean issuer,
            String subject,
            Object key,
            long notBeforeMillis,
            long notAfterMillis) {
        static Certificate of(
                String port, boolean trusted, boolean issuer, X509Certificate certificate) {
            return new Certificate(
                    port,
                    trusted,
                    issuer,
                    certificate.getSubjectX500Principal().getName(),
                    certificate.getPublicKey(),
                    certificate.getNotBefore().toInstant().toEpochMilli(),
                    certificate.getNotAfter().toInstant().toEpochMilli());
        }
    }

    private CertificateCheck() {}

    public static List<HostFinding> run(List<PortCertificates> ports, long nowMillis) {
        List<Certificate> all = new ArrayList<>();
        for (PortCertificates port : ports) {
            for (X509Certificate each : port.own()) {
                all.add(Certificate.of(port.port(), false, isIssuer(each, port), each));
            }
            for (X509Certificate each : port.authorities()) {
                all.add(Certificate.of(port.port(), true, isIssuer(each, port), each));
            }
        }
        return check(all, nowMillis);
    }

    private static boolean isIssuer(X509Certificate certificate, PortCertificates port) {
        return certificate.getBasicConstraints() >= 0 && port.own().indexOf(certificate) != 0;
    }

    static List<HostFinding> check(List<Certificate> all, long now) {
        List<Certificate> used =
                all.stream()
                        .filter(each -> !isRenewed(each, all, now))
                        .sorted(
                                Comparator.comparing(Certificate::trusted)
                                        .thenComparingLong(Certificate::notAfterMillis))
                        .toList();
        List<Certificate> due = used.stream().filter(each -> isDue(each, now)).toList();
        if (used.isEmpty()) {
            return List.of(HostFinding.ok(NAME, "no port uses Lockstep's TLS"));
        } else if (due.isEmpty()) {
            long first = used.stream().mapToLong(Certificate::notAfterMillis).min().orElseThrow();
            return List.of(
                    HostFinding.ok(
                            NAME,
                            "the first certificate expires at " + Instant.ofEpochMilli(first)));
        }
        List<HostFinding> findings = new ArrayList<>();
        due.stream().limit(MAX_WARNINGS).forEach(each -> findings.add(alarm(each, now)));
        if (due.size() > MAX_WARNINGS) {
            findings.add(
                    HostFinding.warning(
                            NAME,
                            (due.size() - MAX_WARNINGS) + " more certificates need attention",
                            "Renew or remove those listed, and run the check again."));
        }
        return findings;
    }

    /** A CA that was issued again with the same name and key replaces its old certificate. */
    private static boolean isRenewed(Certificate old, List<Certificate> all, long now) {
        return old.trusted()
                && all.stream()
                        .anyMatch(
                                other ->
                                        other.trusted()
                                                && other.port().equals(old.port())
                                                && other.subject().equals(old.subject())
                                                && other.key().equals(old.key())
                                                && other.notBeforeMillis() <= now
                                                && other.notAfterMillis() > old.notAfterMillis());
    }

    /**
     * Vault Agent, the latest of the usual tools, renews a leaf at 90% of its lifetime plus up to
     * 5% of jitter, so 96% is late. A CA gets more notice, because its rotation involves every
     * node.
     */
    private static boolean isDue(Certificate certificate, long now) {
        long lifetime = certificate.notAfterMillis() - certificate.notBeforeMillis();
        long notice = lifetime / (certificate.issuer() ? 4 : 25);
        return isEarly(certificate, now)
                || certificate.notAfterMillis() - now < Math.min(notice, MAX_NOTICE_MILLIS);
    }

    /** A CA may be trusted ahead of its start, to prepare a rotation. */
    private static boolean isEarly(Certificate certificate, long now) {
        return !certificate.trusted() && now < certificate.notBeforeMillis();
    }

    private static HostFinding alarm(Certificate certificate, long now) {
        String name =
                "the "
                        + certificate.port()
                        + " port's "
                        + (certificate.trusted() ? "trusted CA " : "certificate ")
                        + certificate.subject();
        if (isEarly(certificate, now)) {
            return HostFinding.critical(
                    NAME,
                    name
                            + " is not valid before "
                            + Instant.ofEpochMilli(certificate.notBeforeMillis()),
                    "Check the node's clock, or install a certificate that is valid now.");
        }
        boolean expired = now > certificate.notAfterMillis();
        String message =
                name
                        + (expired ? " expired at " : " expires at ")
                        + Instant.ofEpochMilli(certificate.notAfterMillis());
        if (certificate.trusted()) {
            return HostFinding.warning(
                    NAME,
                    message,
                    "Rotate the CA, or remove it if it is no longer used. Other TLS software refuses an expired CA.");
        }
        String remedy =
                "Renew it and replace the file. New connections fail after the expiry."
                        + " If this finding remains, the node's log says why it refused the file;"
                        + " otherwise restart the node.";
        return expired
                ? HostFinding.critical(NAME, message, remedy)
                : HostFinding.warning(NAME, message, remedy);
    }
}
