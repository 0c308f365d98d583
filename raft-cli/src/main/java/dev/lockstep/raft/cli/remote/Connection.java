package dev.lockstep.raft.cli.remote;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.runtime.options.TextFile;
import dev.lockstep.raft.transport.netty.tls.PemContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options and variables that say how to reach the cluster. */
public final class Connection {
    /** Not {@code LOCKSTEP_}: a server refuses unknown variables with its own prefix. */
    private static final String PREFIX = "LOCKSTEPCTL_";

    @Option(
            names = {"-e", "--endpoints", "--endpoint"},
            paramLabel = "URL",
            split = ",",
            scope = ScopeType.INHERIT,
            description = "Admin endpoints, tried in order.")
    @Nullable List<String> endpoints;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "The token for changes, backups, locks, leases and maps.")
    @Nullable Path tokenFile;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "Trusted CAs, in PEM.")
    @Nullable Path authorities;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "A client certificate, in PEM.")
    @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "The certificate's private key, in PEM.")
    @Nullable Path key;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            scope = ScopeType.INHERIT,
            description = "The limit on each wait. Default: 10m.")
    public Duration timeout = Duration.ofMinutes(10);

    private final Map<String, String> environment;
    private final Consumer<String> warnings;

    /** Creates a connection that discards its warnings. */
    public Connection(Map<String, String> environment) {
        this(environment, warning -> {});
    }

    public Connection(Map<String, String> environment, Consumer<String> warnings) {
        this.environment = environment;
        this.warnings = warnings;
    }

    public Cluster open() {
        List<String> addresses =
                endpoints != null ? endpoints : List.of(variable("ENDPOINTS").split(",", -1));
        try {
            SSLSocketFactory tls = tls();
            List<URI> urls =
                    addresses.stream()
                            .filter(each -> !each.isBlank())
                            .map(each -> AdminClient.url(each.strip(), tls != null))
                            .toList();
            if (urls.isEmpty()) {
                throw new CommandException(
                        Exit.USAGE,
                        "no endpoint given; use --endpoints HOST:PORT or set LOCKSTEPCTL_ENDPOINTS");
            }
            return new Cluster(new AdminClient(token(), tls, timeout, warnings), urls, timeout);
        } catch (IOException e) {
            throw new CommandException(
                    Exit.USAGE, "cannot read the credentials: " + CommandException.describe(e));
        }
    }

    private Token token() throws IOException {
        Path file = file(tokenFile, "TOKEN_FILE");
        return file == null
                ? Token.of(TextFile.withoutByteOrderMark(variable("TOKEN")), PREFIX + "TOKEN")
                : Token.in(file);
    }

    private @Nullable SSLSocketFactory tls() throws IOException {
        Path trusted = file(authorities, "CACERT");
        Path chain = file(certificate, "CERT");
        Path privateKey = file(key, "KEY");
        if (privateKey != null && chain == null) {
            throw new CommandException(Exit.USAGE, "--key needs --cert");
        }
        return trusted == null && chain == null
                ? null
                : PemContext.read(trusted, chain, privateKey).getSocketFactory();
    }

    private @Nullable Path file(@Nullable Path option, String name) {
        return option != null || variable(name).isEmpty() ? option : Path.of(variable(name));
    }

    private String variable(String name) {
        return environment.getOrDefault(PREFIX + name, "").strip();
    }

    public static Duration duration(String text) {
        Matcher parts = Pattern.compile("([1-9][0-9]{0,8})(ms|s|m|h)").matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a duration such as 500ms, 30s, 5m or 1h");
        }
        long amount = Long.parseLong(parts.group(1));
        return switch (parts.group(2)) {
            case "ms" -> Duration.ofMillis(amount);
            case "s" -> Duration.ofSeconds(amount);
            case "m" -> Duration.ofMinutes(amount);
            default -> Duration.ofHours(amount);
        };
    }
}
