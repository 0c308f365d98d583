package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.command.ClientSettings;
import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.protocol.Password;
import dev.lockstep.raft.config.ConfigEntry;
import dev.lockstep.raft.spi.PortCertificates;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options behind {@link ClientSettings}. */
final class ClientOptions {
    @Option(
            names = "--requirepass",
            paramLabel = "PASSWORD",
            description = "The password for Redis clients (none). Visible in the process list.")
    private @Nullable String password;

    @Option(
            names = "--requirepass-file",
            paramLabel = "FILE",
            description = "A file that holds the password.")
    private @Nullable Path passwordFile;

    @Option(
            names = "--redis-tls-certificate",
            paramLabel = "FILE",
            description = "A PEM certificate chain. Redis clients must then use TLS.")
    private @Nullable Path certificate;

    @Option(
            names = "--redis-tls-key",
            paramLabel = "FILE",
            description = "Its private key, as unencrypted PKCS #8 PEM.")
    private @Nullable Path key;

    @Option(
            names = "--notify-keyspace-events",
            paramLabel = "CLASSES",
            description = "The cluster's keyspace notifications, such as KEA (none).")
    private @Nullable String notifications;

    private List<X509Certificate> chain = List.of();

    /** Validates the options and reads their files. */
    ClientSettings load(ServerConfig sources) throws IOException {
        // An unset variable, as in requirepass=${env:SECRET}, must not leave the port unprotected.
        sources.requireValueIfGiven(
                "--requirepass", "--requirepass-file", "--redis-tls-certificate");
        password = sources.secret("--requirepass", password);
        return new ClientSettings(password(), tls(), notifications());
    }

    private @Nullable Password password() throws IOException {
        if (passwordFile == null) {
            return password == null
                    ? null
                    : new Password(
                            new ConfigEntry("requirepass", password, "server option").secret());
        }
        if (password != null) {
            throw new IllegalArgumentException(
                    "--requirepass and --requirepass-file are both set; remove one");
        }
        try {
            return new Password(ConfigEntry.readSecret(passwordFile));
        } catch (IOException e) {
            throw new IOException("cannot read --requirepass-file " + passwordFile + ": " + e, e);
        }
    }

    private @Nullable SslContext tls() throws IOException {
        if (certificate == null && key == null) {
            return null;
        }
        if (certificate == null || key == null) {
            throw new IllegalArgumentException(
                    "--redis-tls-certificate and --redis-tls-key must be set together");
        }
        for (Path file : List.of(certificate, key)) {
            if (!Files.isReadable(file)) {
                throw new IOException(
                        "TLS for Redis clients: " + file + " does not exist or is not readable");
            }
        }
        SslContext context;
        try {
            context =
                    SslContextBuilder.forServer(certificate.toFile(), key.toFile())
                            .protocols("TLSv1.3", "TLSv1.2")
                            .build();
        } catch (IllegalArgumentException | SSLException e) {
            throw new IOException(
                    "TLS for Redis clients needs a PEM certificate and an unencrypted PKCS #8 key: "
                            + e.getMessage(),
                    e);
        }
        try {
            chain = handshakeInMemory(context);
        } catch (SSLException e) {
            throw new IOException(
                    "TLS for Redis clients failed a test handshake; check that "
                            + key
                            + " is the key of "
                            + certificate
                            + ": "
                            + e.getMessage(),
                    e);
        }
        return context;
    }

    /** Returns the certificates that {@link #load} has read. They are not reloaded. */
    PortCertificates certificates() {
        return new PortCertificates("Redis", chain, List.of());
    }

    /**
     * Detects a key that does not match the certificate, which building the context does not.
     *
     * @return the chain that the server presented
     */
    private static List<X509Certificate> handshakeInMemory(SslContext context) throws SSLException {
        SSLEngine server = context.newEngine(ByteBufAllocator.DEFAULT);
        SSLEngine client =
                SslContextBuilder.forClient()
                        .trustManager(InsecureTrustManagerFactory.INSTANCE)
                        .build()
                        .newEngine(ByteBufAllocator.DEFAULT);
        client.beginHandshake();
        boolean sent;
        do {
            sent = sendRecord(client, server) || sendRecord(server, client);
        } while (sent);
        return Stream.of(client.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
    }

    private static boolean sendRecord(SSLEngine from, SSLEngine to) throws SSLException {
        ByteBuffer packet = ByteBuffer.allocate(from.getSession().getPacketBufferSize());
        if (from.wrap(ByteBuffer.allocate(0), packet).bytesProduced() == 0) {
            return false;
        }
        to.unwrap(packet.flip(), ByteBuffer.allocate(to.getSession().getApplicationBufferSize()));
        for (Runnable task = to.getDelegatedTask(); task != null; task = to.getDelegatedTask()) {
            task.run();
        }
        return true;
    }

    private @Nullable EventClasses notifications() {
        try {
            return notifications == null ? null : EventClasses.parse(notifications);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--notify-keyspace-events: " + e.getMessage(), e);
        }
    }
}
