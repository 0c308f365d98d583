package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.command.ClientSettings;
import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.protocol.Password;
import dev.lockstep.raft.config.ConfigEntry;
import dev.lockstep.raft.node.SecretFile;
import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.transport.netty.ServerTls;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
            description = "A file that holds the password. It is read every second.")
    private @Nullable Path passwordFile;

    @Option(
            names = "--redis-tls-certificate",
            paramLabel = "FILE",
            description = "A PEM certificate chain. Redis clients must then use TLS.")
    private @Nullable Path certificate;

    @Option(
            names = "--redis-tls-key",
            paramLabel = "FILE",
            description = "Its private key, as unencrypted PEM.")
    private @Nullable Path key;

    @Option(
            names = "--redis-unprotected",
            fallbackValue = "true", // do not toggle a value from the config file
            description =
                    "Serve Redis clients without TLS or a password on a trusted network."
                            + " Not needed on loopback.")
    private boolean allowsUnprotected;

    @Option(
            names = "--notify-keyspace-events",
            paramLabel = "CLASSES",
            description = "The cluster's keyspace notifications, such as KEA (none).")
    private @Nullable String notifications;

    private final List<Runnable> polls = new ArrayList<>();
    private @Nullable ServerTls tls;

    /**
     * Validates the options and reads their files.
     *
     * @param data the node's data directory
     * @param address the resolved listen address for Redis clients
     */
    ClientSettings load(ServerConfig sources, Path data, InetSocketAddress address)
            throws IOException {
        password = sources.secret("--requirepass", password);
        Password required = password(data);
        tls = tls();
        ClientSettings settings = new ClientSettings(required, tls, notifications());
        if (!allowsUnprotected && !address.getAddress().isLoopbackAddress()) {
            requireProtection(settings, address);
        }
        return settings;
    }

    private static void requireProtection(ClientSettings settings, InetSocketAddress address) {
        List<String> missing = new ArrayList<>();
        if (settings.password() == null) {
            missing.add("a password (--requirepass-file)");
        }
        if (settings.tls() == null) {
            missing.add("TLS (--redis-tls-certificate, --redis-tls-key)");
        }
        if (!missing.isEmpty()) {
            throw new IllegalArgumentException(
                    ("the Redis port on %s is reachable beyond loopback, so it needs %s. On a"
                                    + " trusted network, pass --redis-unprotected or set"
                                    + " LOCKSTEP_REDIS_UNPROTECTED=true instead")
                            .formatted(address.getHostString(), String.join(" and ", missing)));
        }
    }

    private @Nullable Password password(Path data) throws IOException {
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
            Password first = new Password(ConfigEntry.readSecret(passwordFile));
            if (!Files.isRegularFile(passwordFile)) {
                return first; // a pipe can be read only once
            }
            // Beside the data directory, because a restore replaces that and needs it empty.
            Path history = Path.of(data.toAbsolutePath().normalize() + ".generated-passwords");
            SecretFile file = SecretFile.open(passwordFile, Password::checked, history);
            polls.add(file::poll);
            return Password.in(file);
        } catch (IOException e) {
            throw new IOException("cannot read --requirepass-file " + passwordFile + ": " + e, e);
        }
    }

    private @Nullable ServerTls tls() throws IOException {
        if (certificate == null && key == null) {
            return null;
        }
        if (certificate == null || key == null) {
            throw new IllegalArgumentException(
                    "--redis-tls-certificate and --redis-tls-key must be set together");
        }
        ServerTls loaded;
        try {
            loaded =
                    ServerTls.open(
                            TlsOptions.ofServer(certificate, key)
                                    .withProtocols("TLSv1.3", "TLSv1.2"));
        } catch (IOException e) {
            throw new IOException("TLS for Redis clients: " + e.getMessage(), e);
        }
        if (Files.isRegularFile(certificate) && Files.isRegularFile(key)) {
            polls.add(loaded::reload);
        }
        return loaded;
    }

    /** Returns the certificates now in use. */
    PortCertificates certificates() {
        return tls == null
                ? new PortCertificates("Redis", List.of(), List.of())
                : tls.certificates("Redis");
    }

    /** Returns the tasks that reread the files of {@link #load}. */
    List<Runnable> polls() {
        return polls;
    }

    private @Nullable EventClasses notifications() {
        try {
            return notifications == null ? null : EventClasses.parse(notifications);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--notify-keyspace-events: " + e.getMessage(), e);
        }
    }
}
