package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.doctor.NodeFacts.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/** Checks the dates of a node's certificates by the node's own clock. */
final class CertificateCheck {
    private static final long MIN_NOTICE_MILLIS = Duration.ofDays(7).toMillis();
    private static final long MAX_NOTICE_MILLIS = Duration.ofDays(30).toMillis();

    /** A trust store can hold hundreds of CAs. */
    private static final int MAX_WARNINGS = 10;

    private CertificateCheck() {}

    static void run(String node, NodeFacts facts, Findings out) {
        long now = facts.sentMillis();
        List<Certificate> used =
                facts.certificates().stream()
                        .filter(each -> !isRenewed(each, facts.certificates(), now))
                        .sorted(
                                Comparator.comparing(Certificate::trusted)
                                        .thenComparingLong(Certificate::notAfterMillis))
                        .toList();
        List<Certificate> due = used.stream().filter(each -> isDue(each, now)).toList();
        if (used.isEmpty()) {
            out.ok(node, "no port uses Lockstep's TLS");
        } else if (due.isEmpty()) {
            long first = used.stream().mapToLong(Certificate::notAfterMillis).min().orElseThrow();
            out.ok(node, "the first certificate expires at " + Instant.ofEpochMilli(first));
        }
        due.stream()
                .limit(MAX_WARNINGS)
                .forEach(each -> out.warn(node, describe(each, now), remedy(each, now)));
        if (due.size() > MAX_WARNINGS) {
            out.warn(
                    node,
                    (due.size() - MAX_WARNINGS) + " more certificates need attention",
                    "Renew or remove those listed, and run the check again.");
        }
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
     * Automatic renewal usually happens with a third of the lifetime left, so a quarter is late.
     */
    private static boolean isDue(Certificate certificate, long now) {
        long quarter = (certificate.notAfterMillis() - certificate.notBeforeMillis()) / 4;
        long notice = Math.max(MIN_NOTICE_MILLIS, Math.min(quarter, MAX_NOTICE_MILLIS));
        return isEarly(certificate, now) || certificate.notAfterMillis() - now < notice;
    }

    /** A CA may be trusted ahead of its start, to prepare a rotation. */
    private static boolean isEarly(Certificate certificate, long now) {
        return !certificate.trusted() && now < certificate.notBeforeMillis();
    }

    private static String describe(Certificate certificate, long now) {
        String name =
                "the "
                        + certificate.port()
                        + " port's "
                        + (certificate.trusted() ? "trusted CA " : "certificate ")
                        + certificate.subject();
        if (isEarly(certificate, now)) {
            return name
                    + " is not valid before "
                    + Instant.ofEpochMilli(certificate.notBeforeMillis());
        }
        return name
                + (now > certificate.notAfterMillis() ? " expired at " : " expires at ")
                + Instant.ofEpochMilli(certificate.notAfterMillis());
    }

    private static String remedy(Certificate certificate, long now) {
        if (isEarly(certificate, now)) {
            return "Check the node's clock, or install a certificate that is valid now.";
        }
        return certificate.trusted()
                ? "Rotate the CA, or remove it if it is no longer used. Other TLS software rejects an expired CA."
                : "Renew it and replace the file, which the node reloads. If the file is already new, the node's log says why it was rejected. New connections fail after the expiry.";
    }
}
