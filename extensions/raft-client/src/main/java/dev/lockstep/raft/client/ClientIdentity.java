package dev.lockstep.raft.client;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.transport.netty.CertificateNaming;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The credentials that a client has presented, with its latest token. Immutable. */
public final class ClientIdentity {
    private final InetSocketAddress address;
    private final @Nullable X509Certificate certificate;
    private final @Nullable String token;
    private final String name;

    /** Creates an identity, for example to test an {@link Authorizer}. */
    public ClientIdentity(
            InetSocketAddress address,
            @Nullable X509Certificate certificate,
            @Nullable String token) {
        this.address = address;
        this.certificate = certificate;
        this.token = token;
        if (certificate == null) {
            name = address.getHostString();
        } else {
            String subject = certificate.getSubjectX500Principal().getName();
            name =
                    subject.isEmpty()
                            ? String.join(",", CertificateNaming.names(certificate))
                            : subject;
        }
    }

    /**
     * Returns the certificate's subject, such as {@code CN=billing}, or its alternative names if
     * the subject is empty. Without a certificate, returns the IP address. Connections with the
     * same name share the limits of one client.
     */
    public String name() {
        return name;
    }

    /** Returns the address from which the client connected. */
    public InetSocketAddress address() {
        return address;
    }

    /** Returns the client's certificate, which the server has verified. */
    public Optional<X509Certificate> certificate() {
        return Optional.ofNullable(certificate);
    }

    /** Returns the client's token. Only the authorizer verifies it. */
    public Optional<String> token() {
        return Optional.ofNullable(token);
    }

    /** Compares the client's token with {@code expected} in constant time. */
    public boolean hasToken(String expected) {
        return token != null
                && MessageDigest.isEqual(
                        token.getBytes(StandardCharsets.UTF_8),
                        expected.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the name, escaped for logging, and never the token. */
    @Override
    public String toString() {
        return LogText.escape(name);
    }
}
