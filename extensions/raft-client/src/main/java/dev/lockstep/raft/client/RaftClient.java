package dev.lockstep.raft.client;

import dev.lockstep.raft.client.routing.ClientRuntime;
import dev.lockstep.raft.client.routing.ClientSettings;
import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.FrameHandler;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.runtime.options.TextFile;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsMigration;
import dev.lockstep.raft.transport.netty.TlsOptions;
import dev.lockstep.raft.transport.netty.platform.NettyThreadLocals;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Accesses a cluster's groups from a process that is not a member. The client finds each group's
 * leader, follows membership changes, pipelines requests, and retries them where that is safe. It
 * is thread-safe; share one per process.
 *
 * <p>Futures complete on one callback thread, unless {@link Builder#callbacks} is set. Dependent
 * stages must not block that thread. There, {@code join} and {@code get} on an incomplete future of
 * this client fail immediately, with an {@link IllegalStateException} as the cause, as they do in a
 * callback of a local group.
 */
public final class RaftClient implements AutoCloseable {
    private static final int MAX_TOKEN_CHARS = 8192;

    private final ClientRuntime runtime;
    private final @Nullable TokenPoller tokens;

    private RaftClient(ClientRuntime runtime, String token, @Nullable Supplier<String> source) {
        this.runtime = runtime;
        tokens = source == null ? null : new TokenPoller(source, token, runtime::renewToken);
        if (tokens != null) {
            tokens.start();
        }
    }

    /** Returns a new builder. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns the client of a group. It connects on first use.
     *
     * @throws IllegalArgumentException if the name is not a valid group name
     */
    public GroupClient group(String name) {
        return runtime.group(GroupId.of(name));
    }

    /**
     * Replaces the token for later and waiting requests. Sessions, subscriptions, leases and locks
     * continue. Call this while the hosts still accept the previous token. Does not block.
     *
     * @throws IllegalArgumentException unless the token has 1 to 8,192 characters
     */
    public void renewToken(String token) {
        runtime.renewToken(checkToken(token));
    }

    /**
     * Closes this client's sessions, waits up to 1 second for requests in flight, and disconnects.
     * Remaining requests fail with {@code NotDone}, or with {@code OutcomeUnknown} if they may take
     * effect.
     */
    @Override
    public void close() {
        if (tokens != null) {
            tokens.close();
        }
        runtime.close();
    }

    static String checkToken(@Nullable String token) {
        if (token == null || token.isEmpty() || token.length() > MAX_TOKEN_CHARS) {
            throw new IllegalArgumentException(
                    "a token must have 1 to " + MAX_TOKEN_CHARS + " characters");
        }
        return TextFile.requireExpanded(token, "the token");
    }

    static Duration checkTimeout(String name, Duration timeout) {
        if (timeout.compareTo(Duration.ofMillis(1)) < 0
                || timeout.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException(name + " must be 1 ms to 1 day: " + timeout);
        }
        return timeout;
    }

    /** Configures a client. Not thread-safe. */
    public static final class Builder {
        private @Nullable ClusterId cluster;
        private List<Address> seeds = List.of();
        private @Nullable TlsOptions tls;
        private @Nullable Path trusted;
        private boolean plaintext;
        private @Nullable TlsMigration migration;
        private String token = "";
        private @Nullable Supplier<String> tokenSupplier;
        private Duration timeout = Duration.ofSeconds(10);
        private @Nullable Executor callbacks;

        private Builder() {}

        /** Sets the cluster's name. Hosts of other clusters are refused. Required. */
        public Builder cluster(String id) {
            cluster = new ClusterId(id);
            return this;
        }

        /**
         * Sets the addresses of some {@link ClientServer}s, from which the client learns the
         * others. Required.
         *
         * @param addresses each {@code host:port}, or a comma-separated list of them
         * @throws IllegalArgumentException if an address is malformed
         */
        public Builder seeds(String... addresses) {
            List<Address> parsed =
                    Stream.of(addresses)
                            .flatMap(list -> list.replace(',', '\n').lines())
                            .filter(item -> !item.isBlank())
                            .map(Address::parse)
                            .toList();
            if (parsed.stream().anyMatch(seed -> seed.port() == 0)) {
                throw new IllegalArgumentException(
                        "the port of a seed must be 1 to 65535: " + parsed);
            }
            seeds = parsed;
            return this;
        }

        /**
         * Enables TLS with a client certificate. Trust only the CAs that issue the hosts'
         * certificates.
         */
        public Builder tls(TlsOptions options) {
            tls = Objects.requireNonNull(options, "options");
            trusted = null;
            return this;
        }

        /** Enables TLS without a client certificate, trusting the CAs in a PEM file. */
        public Builder tls(Path trustedPem) {
            trusted = Objects.requireNonNull(trustedPem, "trustedPem");
            tls = null;
            return this;
        }

        /** Allows connections without TLS to addresses other than loopback. Default: false. */
        public Builder plaintext(boolean allowed) {
            plaintext = allowed;
            return this;
        }

        /**
         * Sets the step of a migration to TLS, which permits both {@code tls} and {@link
         * #plaintext}. It has no effect on a client with only one of them. With {@link
         * TlsMigration#DIAL_PLAINTEXT}, the client uses TLS for an address once a host there
         * refuses plaintext, so it needs no further restart. Once TLS has worked at an address, the
         * client never uses plaintext there again.
         */
        public Builder tlsMigration(TlsMigration step) {
            migration = Objects.requireNonNull(step, "step");
            return this;
        }

        /**
         * Sets a token of 1 to 8,192 characters for the hosts' {@link Authorizer}. Default: none.
         */
        public Builder token(String token) {
            this.token = checkToken(token);
            tokenSupplier = null;
            return this;
        }

        /**
         * Sets a source of tokens, in place of {@link #token}. {@link #build} calls it first, and
         * fails if it fails. A background thread then calls it every second, and {@linkplain
         * RaftClient#renewToken renews} the token when the result changes. After a failure there,
         * the client logs a warning and keeps its token. The supplier may block, and should cache a
         * token that is costly to get.
         */
        public Builder tokenSupplier(Supplier<String> supplier) {
            tokenSupplier = Objects.requireNonNull(supplier, "supplier");
            return this;
        }

        /**
         * Sets the deadline of a proposal or read, including all retries. Sessions and coordination
         * calls have it too. Waiting for events has no deadline. Default: 10 seconds.
         */
        public Builder timeout(Duration timeout) {
            this.timeout = checkTimeout("timeout", timeout);
            return this;
        }

        /**
         * Sets the executor on which futures complete. Tasks that it rejects run on the client's
         * callback thread.
         */
        public Builder callbacks(Executor executor) {
            callbacks = Objects.requireNonNull(executor, "executor");
            return this;
        }

        /**
         * Creates the client, which the caller must close. No host needs to be running.
         *
         * @throws IllegalArgumentException if a setting is missing or settings conflict
         * @throws UncheckedIOException if the TLS files are unusable
         */
        public RaftClient build() {
            String firstToken = tokenSupplier == null ? token : checkToken(tokenSupplier.get());
            return NettyThreadLocals.create(() -> open(firstToken));
        }

        private RaftClient open(String firstToken) {
            if (cluster == null || seeds.isEmpty()) {
                throw new IllegalArgumentException(
                        "RaftClient needs "
                                + (cluster == null ? "a cluster" : "a seed")
                                + "; set it on the builder");
            }
            boolean hasTls = tls != null || trusted != null;
            if (plaintext && hasTls && migration == null) {
                throw new IllegalArgumentException(
                        "tls and plaintext exclude each other; remove one");
            }
            return new RaftClient(
                    new ClientRuntime(
                            new ClientSettings(
                                    cluster,
                                    seeds,
                                    loadTls(),
                                    plaintext && !(hasTls && migration == TlsMigration.DIAL_TLS),
                                    new Request.Hello(FrameHandler.MAX_VERSION, firstToken),
                                    timeout),
                            callbacks),
                    firstToken,
                    tokenSupplier);
        }

        private @Nullable ClientPortTls loadTls() {
            try {
                if (tls != null) {
                    return ClientPortTls.forClient(NettyTransport.keySources(tls));
                }
                if (trusted == null) {
                    return null;
                }
                TlsOptions defaults = TlsOptions.of(trusted, trusted);
                return ClientPortTls.forAnonymousClient(NettyTransport.keySources(defaults));
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
        }
    }
}
