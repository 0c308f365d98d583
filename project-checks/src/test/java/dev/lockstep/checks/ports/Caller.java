package dev.lockstep.checks.ports;

/** The credentials that a caller presents, weakest first. */
enum Caller {
    ANYONE,
    CERTIFICATE,
    TOKEN,
    BOTH;

    static final String SECRET = "an-example-token";

    boolean hasCertificate() {
        return this == CERTIFICATE || this == BOTH;
    }

    boolean hasToken() {
        return this == TOKEN || this == BOTH;
    }

    boolean hasCredentialsOf(Caller other) {
        return (hasCertificate() || !other.hasCertificate()) && (hasToken() || !other.hasToken());
    }
}
