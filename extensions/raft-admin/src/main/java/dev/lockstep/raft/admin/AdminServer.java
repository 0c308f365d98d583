package dev.lockstep.raft.admin;

import dev.lockstep.raft.admin.cluster.EndpointUrl;
import dev.lockstep.raft.admin.http.AccessPolicy;
import dev.lockstep.raft.admin.http.HttpServer;
import dev.lockstep.raft.admin.local.ActivityRecorder;
import dev.lockstep.raft.admin.v1.AdminApi;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.HostExtension;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.SecretFile;
import dev.lockstep.raft.runtime.capability.ReservedAttributes;
import dev.lockstep.raft.runtime.options.TextFile;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import dev.lockstep.raft.transport.netty.platform.NettyThreadLocals;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A host's admin endpoint: a JSON API, a dashboard, {@code /live}, {@code /ready}, {@code
 * /pre-stop} and {@code /metrics}.
 *
 * <pre>{@code
 * hostBuilder.extension(AdminServer.builder().listen("8080").token(secret).build());
 * }</pre>
 *
 * <p>Anyone who can connect can read the status. Changes, backups and application data need the
 * token or, if none is set, a client certificate. Beyond loopback, a token needs TLS. An instance
 * serves one host, once.
 */
public final class AdminServer implements HostExtension, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);

    private final EndpointAddress listen;
    private final @Nullable URI advertise;
    private final @Nullable String machineName;
    private final List<String> allowedHosts;
    private final @Nullable String token;
    private final @Nullable Path tokenFile;
    private final @Nullable TlsOptions tls;
    private final @Nullable Boolean plaintext;
    private final @Nullable Supplier<String> applicationMetrics;
    private final boolean metricsPerGroup;
    private final ActivityRecorder recorder = new ActivityRecorder(Clock.SYSTEM);
    private final AtomicBoolean closed = new AtomicBoolean();
    private final List<Supplier<List<String>>> readinessChecks = new CopyOnWriteArrayList<>();
    private volatile @Nullable NodeMetrics meters;
    private volatile @Nullable AdminRoutes routes;
    private volatile @Nullable HttpServer http;
    private volatile int port;
    private volatile String url = "";

    private AdminServer(Builder from) {
        listen = from.listen;
        advertise = from.advertise;
        machineName = from.machineName;
        allowedHosts = from.allowedHosts;
        token = from.token;
        tokenFile = from.tokenFile;
        tls = from.tls;
        plaintext = from.plaintext;
        applicationMetrics = from.metrics;
        metricsPerGroup = from.metricsPerGroup;
    }

    /** Returns a new builder. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Checks that this endpoint can take the place of a configured one.
     *
     * @throws IllegalArgumentException if it lacks that one's token, or has weaker TLS options
     */
    public void requireGuardsOf(AdminServer configured) {
        if (configured.token != null && !hasTokenOf(configured)) {
            throw new IllegalArgumentException(
                    "the admin endpoint built in code drops or replaces the configured admin.token;"
                            + " start from AdminConfig.builder(config), and set the token in one place only");
        }
        if (configured.tls != null && (tls == null || !tls.isAsStrictAs(configured.tls))) {
            throw new IllegalArgumentException(
                    "the admin endpoint built in code drops or replaces the configured admin.tls.*;"
                            + " start from AdminConfig.builder(config), and set TLS in one place only");
        }
        if (Objects.equals(configured.plaintext, false) && allowsPlaintext()) {
            throw new IllegalArgumentException(
                    "plaintext(true) contradicts admin.plaintext=false; remove one");
        }
    }

    private boolean allowsPlaintext() {
        return Objects.equals(plaintext, true);
    }

    /** Refuses an unsafe set-up before the host opens anything. */
    private void checkExposure() {
        if (tls != null && allowsPlaintext()) {
            throw new IllegalArgumentException(
                    "admin.tls.* and admin.plaintext exclude each other; remove one");
        }
        if (token != null && tls == null && !allowsPlaintext() && !listensOnLoopback()) {
            throw new IllegalArgumentException(
                    "the admin endpoint's address "
                            + listen
                            + " is not loopback, and without TLS its token and backups would cross the"
                            + " network unencrypted. Set admin.tls.* or, on a trusted network,"
                            + " admin.plaintext=true");
        }
    }

    private boolean listensOnLoopback() {
        InetAddress address = new InetSocketAddress(listen.host(), 0).getAddress();
        return address != null && address.isLoopbackAddress();
    }

    @Override
    public void validate(
            NodeId node, Peers peers, Transport transport, List<HostExtension> extensions) {
        checkExposure();
    }

    private boolean hasTokenOf(AdminServer configured) {
        if (tokenFile != null) {
            return tokenFile.equals(configured.tokenFile); // its content may have changed since
        }
        boolean same = Objects.equals(token, configured.token);
        if (same && configured.tokenFile != null) {
            LOG.warn(
                    "The admin endpoint built in code has a copy of the token in {}, and"
                            + " ignores changes of that file. Call tokenFile instead of token",
                    configured.tokenFile);
        }
        return same;
    }

    /** Returns the bound port, or 0 before the host has started. */
    public int port() {
        return port;
    }

    /** Returns the advertised base URL, or an empty string before the host has started. */
    public String url() {
        return url;
    }

    /**
     * Adds a condition to {@code /ready}, such as that the application's port is bound. Add it
     * before opening the first group, so that the host is never ready without it.
     *
     * @param reasons returns why the application is not ready, or an empty list; must not block
     */
    public void addReadinessCheck(Supplier<List<String>> reasons) {
        readinessChecks.add(Objects.requireNonNull(reasons, "reasons"));
    }

    @Override
    public List<RaftListener> listeners() {
        return List.of(recorder);
    }

    @Override
    public List<RaftMetrics> metrics(NodeId node) {
        if (routes != null || closed.get()) {
            throw new IllegalStateException("an AdminServer serves only one host; build a new one");
        }
        List<RaftMetrics> receivers = new ArrayList<>(List.of(recorder));
        if (applicationMetrics == null) {
            receivers.addAll(meters(node).receivers());
        }
        return receivers;
    }

    private NodeMetrics meters(NodeId node) {
        if (meters == null) {
            meters = new NodeMetrics(node, metricsPerGroup);
        }
        return meters;
    }

    @Override
    public void start(RaftHost host) throws IOException {
        NettyThreadLocals.run(() -> open(host));
    }

    private void open(RaftHost host) throws IOException {
        checkExposure();
        requireGson();
        NodeId node = host.identity().node();
        InetAddress bind = InetAddress.getByName(listen.host());
        String name = advertisedName(bind);
        ClientPortTls keys =
                tls == null
                        ? null
                        : ClientPortTls.forOpenServer(
                                NettyTransport.keySources(tls),
                                token == null ? "admin.tls." : null);
        SecretFile secret =
                tokenFile == null ? null : SecretFile.open(tokenFile, AdminServer::tokenIn, null);
        Predicate<byte[]> tokens =
                secret != null ? secret::accepts : token != null ? AccessPolicy.only(token) : null;
        Supplier<String> scrape = applicationMetrics;
        if (scrape == null) {
            meters(node).bind(host);
            scrape = meters(node)::scrape;
        }
        List<String> names = new ArrayList<>(allowedHosts);
        names.addAll(List.of(name, listen.host()));
        routes =
                new AdminRoutes(
                        host,
                        readinessChecks,
                        new AdminApi(host, recorder, keys, token == null),
                        scrape);
        AccessPolicy access =
                new AccessPolicy(
                        tokens,
                        keys,
                        () -> clientAuthorities(host),
                        bind.isLoopbackAddress(),
                        names);
        http =
                new HttpServer(
                        node.value(), routes::find, access, keys, HttpServer.Timeouts.DEFAULT);
        if (secret != null) {
            http.reloadEvery(SecretFile.POLL_INTERVAL, secret::poll);
        }
        port = http.listen(new InetSocketAddress(bind, listen.port()));
        String scheme =
                advertise != null && advertise.getScheme() != null
                        ? advertise.getScheme()
                        : tls == null ? "http" : "https";
        url =
                scheme
                        + "://"
                        + (advertise == null
                                ? new EndpointAddress(name, port).toString()
                                : advertise.getRawAuthority().replace(hostOf(advertise), name));
        host.advertise(ReservedAttributes.ADMIN, url);
        LOG.info(
                "{}: admin endpoint at {}{}",
                node,
                url,
                token == null && tls == null ? " (read-only)" : "");
    }

    private static List<X509Certificate> clientAuthorities(RaftHost host) {
        return host.certificates().stream()
                .filter(port -> port.port().equals("client"))
                .flatMap(port -> port.trusted().stream())
                .toList();
    }

    private static String tokenIn(String fileText) {
        return checked(fileText.strip());
    }

    private static String checked(String token) {
        TextFile.requireExpanded(token, "the token");
        if (!token.matches("[!-~]([ -~]*[!-~])?")) {
            throw new IllegalArgumentException(
                    "the token must be printable ASCII, not empty, without spaces around it");
        }
        return token;
    }

    /** The API needs records, which came with Gson 2.10, and strict parsing, from 2.11. */
    private static void requireGson() throws IOException {
        try {
            Class.forName("com.google.gson.Strictness", false, AdminServer.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IOException(
                    "The admin endpoint needs Gson 2.11 or later, but the application has an older"
                            + " one or none. Declare com.google.code.gson:gson as a direct"
                            + " dependency, so that another library does not choose its version.",
                    e);
        }
    }

    private String advertisedName(InetAddress bind) throws IOException {
        String name;
        if (advertise != null) {
            name = hostOf(advertise);
        } else if (!bind.isAnyLocalAddress()) {
            name = listen.host();
        } else {
            name = machineName != null ? machineName : InetAddress.getLocalHost().getHostName();
        }
        return EndpointUrl.isWildcard(name) ? inPlaceOfWildcard() : name;
    }

    private static String hostOf(URI endpoint) {
        return Objects.requireNonNull(EndpointUrl.of(endpoint)).host();
    }

    /** Any name will do for peers, which also try the address of their Raft connection. */
    private static String inPlaceOfWildcard() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }

    /** Refuses API requests. Health checks continue, so a closing host is live but not ready. */
    @Override
    public void stop() {
        if (routes != null) {
            routes.stop();
        }
    }

    /**
     * Closes the port, and waits up to 3 seconds for the responses to accepted requests. After
     * that, it reports running requests as unknown and aborts downloads. Closing again has no
     * effect.
     */
    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        stop();
        if (http != null) {
            http.close();
        }
        if (routes != null) {
            routes.close();
        }
        if (meters != null) {
            meters.close();
        }
    }

    /**
     * Configures an endpoint. Setters throw {@link IllegalArgumentException} for a malformed value.
     * Builders are not thread-safe.
     */
    public static final class Builder {
        private EndpointAddress listen = EndpointAddress.parse("0");
        private @Nullable URI advertise;
        private @Nullable String machineName;
        private List<String> allowedHosts = List.of();
        private @Nullable String token;
        private @Nullable Path tokenFile;
        private @Nullable TlsOptions tls;
        private @Nullable Boolean plaintext;
        private @Nullable Supplier<String> metrics;
        private boolean metricsPerGroup = true;
        private @Nullable AdminServer kept;

        private Builder() {}

        /** Sets {@code host:port}, or only a port on loopback. Default: a free port on loopback. */
        public Builder listen(String address) {
            listen = EndpointAddress.parse(address);
            return this;
        }

        /** Sets the listen address. Port 0 selects a free port. */
        public Builder listen(InetSocketAddress address) {
            listen = new EndpointAddress(address.getHostString(), address.getPort());
            return this;
        }

        /**
         * Sets the URL or {@code host:port} that other nodes and the command line use. Default: the
         * listen address.
         */
        public Builder advertise(String address) {
            URI uri = URI.create(address.contains("://") ? address : "//" + address);
            if (EndpointUrl.of(uri) == null
                    || !address.matches("https?://[^/?#@]+/?|[^/?#@]+:\\d+")) {
                throw new IllegalArgumentException(
                        "'"
                                + address
                                + "' is not an endpoint; use HOST:PORT or an HTTP URL without a path");
            }
            advertise = uri;
            return this;
        }

        /**
         * Sets the name that is advertised in place of a wildcard listen address. Default: the
         * operating system's host name.
         */
        public Builder machineName(String name) {
            machineName = name;
            return this;
        }

        /**
         * Sets further DNS names under which the API and dashboard are served without TLS. Unknown
         * names are refused to prevent DNS rebinding.
         */
        public Builder allowedHosts(String... names) {
            for (String name : names) {
                if (!name.matches("[\\w.-]+")) {
                    throw new IllegalArgumentException(
                            "'" + name + "' must be a host name without a port or wildcard");
                }
            }
            allowedHosts = List.of(names);
            return this;
        }

        /** Sets the bearer token that changes, backups and application data need. Default: none. */
        public Builder token(String token) {
            this.token = checked(token);
            tokenFile = null;
            return this;
        }

        /**
         * Takes the token from a file, in place of {@link #token}. The endpoint follows changes of
         * the file as {@link SecretFile} describes, unless it is a pipe.
         *
         * @throws IOException if the file cannot be read now
         */
        public Builder tokenFile(Path file) throws IOException {
            token = tokenIn(TextFile.readSecret(file));
            tokenFile = Files.isRegularFile(file) ? file.toAbsolutePath() : null;
            return this;
        }

        /**
         * Serves HTTPS. The trusted CAs, or else the JDK's, verify other nodes' endpoints. If no
         * token is set, CAs must be named, and every client certificate from them permits what a
         * token would. Default: no TLS.
         */
        public Builder tls(TlsOptions tls) {
            this.tls = Objects.requireNonNull(tls, "tls");
            return this;
        }

        /**
         * Allows a token without TLS on an address other than loopback. Default: false.
         *
         * @since 0.11
         */
        public Builder plaintext(boolean allowed) {
            plaintext = allowed;
            return this;
        }

        /**
         * Supplies the Prometheus text of {@code /metrics}, for example {@code registry::scrape}.
         * Default: the endpoint collects Raft and JVM metrics itself.
         */
        public Builder metrics(Supplier<String> scrape) {
            metrics = Objects.requireNonNull(scrape, "scrape");
            return this;
        }

        /**
         * Chooses between series for each of the first 100 groups (the default) and totals over all
         * groups.
         */
        public Builder metricsPerGroup(boolean perGroup) {
            metricsPerGroup = perGroup;
            return this;
        }

        /**
         * Makes {@link #build} and {@link #start} fail if a later call replaces the current token
         * or weakens the current TLS options. A builder from {@code AdminConfig} keeps the
         * configured settings so.
         */
        public Builder keepGuards() {
            kept = build();
            return this;
        }

        /** Creates an endpoint to pass to {@link RaftHost.Builder#extension}. */
        public AdminServer build() {
            AdminServer server = new AdminServer(this);
            if (kept != null) {
                server.requireGuardsOf(kept);
            }
            return server;
        }

        /**
         * Starts an endpoint for a running host. The caller must close it. Prefer {@link #build}:
         * this endpoint gets no measurements, so it lacks throughput, latency and counters, and the
         * elections and metrics of groups that open later.
         *
         * @throws IOException if the address or the TLS files cannot be used
         */
        public AdminServer start(RaftHost host) throws IOException {
            AdminServer server = build();
            try {
                server.start(host);
                return server;
            } catch (IOException | RuntimeException e) {
                server.close();
                throw e;
            }
        }
    }
}
