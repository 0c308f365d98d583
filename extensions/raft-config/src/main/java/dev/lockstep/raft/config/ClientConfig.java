package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.Values.text;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.runtime.options.TextFile;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/** The {@code client-server.*} and {@code client.*} settings. */
final class ClientConfig {
    static final String TOKEN = "client-server.token";
    static final String PREVIOUS_TOKEN = "client-server.previous-token";

    private ClientConfig() {}

    static Optional<ClientServer.Builder> server(Settings settings) {
        if (under(settings, "client-server.", "").byKey().isEmpty()) {
            return Optional.empty();
        }
        settings.require("client-server.listen");
        ClientServer.Builder builder = settings.apply(Keys.CLIENT_SERVER, ClientServer.builder());
        if (settings.has(TOKEN) || settings.has(PREVIOUS_TOKEN)) {
            builder.authorizer(requireToken(settings));
        }
        Settings tls = under(settings, "client-server.tls.", "tls.");
        if (!tls.byKey().isEmpty()) {
            boolean needsTrust =
                    settings.get("client-server.client-certificates", Values::bool, true);
            builder.tls(tls(tls, "client-server", needsTrust));
        }
        Optional.ofNullable(TransportConfig.migration(settings)).ifPresent(builder::tlsMigration);
        return Optional.of(builder.keepTls());
    }

    static RaftClient.Builder client(Settings settings) {
        settings.require("client.seeds");
        if (settings.has("client.token") && settings.has("client.token-file")) {
            throw TransportConfig.conflict(settings, "client.token", "client.token-file");
        }
        RaftClient.Builder builder =
                settings.apply(
                        Keys.CLIENT,
                        settings.require("cluster")
                                .as(value -> RaftClient.builder().cluster(text(value))));
        Optional.ofNullable(TransportConfig.migration(settings)).ifPresent(builder::tlsMigration);
        Settings tls = under(settings, "client.tls.", "tls.");
        if (tls.byKey().keySet().equals(Set.of("tls.trusted"))) {
            return builder.tls(tls.require("tls.trusted").<Path>as(Values::path));
        }
        return tls.byKey().isEmpty() ? builder : builder.tls(tls(tls, "client", true));
    }

    private static Authorizer requireToken(Settings settings) {
        String token = settings.require(TOKEN).as(value -> Values.token(value, TOKEN));
        if (!settings.has(PREVIOUS_TOKEN)) {
            return (client, group, operation) -> client.hasToken(token);
        }
        String previous =
                settings.require(PREVIOUS_TOKEN).as(value -> Values.token(value, PREVIOUS_TOKEN));
        return (client, group, operation) -> client.hasToken(token) || client.hasToken(previous);
    }

    /** Returns a reader of the file, after checking that the file has a token now. */
    static Supplier<String> tokenFile(Path file) {
        String token = readToken(file);
        if (token.isEmpty()) {
            throw new IllegalArgumentException(
                    "the file " + file + " is empty; write the token to it");
        }
        Values.token(token, file.toString());
        return () -> readToken(file);
    }

    private static String readToken(Path file) {
        try {
            return Values.strip(TextFile.read(file));
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the token: " + e, e);
        }
    }

    static TlsOptions tls(Settings tls, String section, boolean needsTrust) {
        try {
            return tls.apply(Keys.TLS, TransportConfig.credentials(tls, needsTrust));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(section + ": " + e.getMessage(), e);
        }
    }

    /** Returns the settings that start with a prefix, with that prefix replaced. */
    static Settings under(Settings settings, String prefix, String replacement) {
        Map<String, Setting> found = new TreeMap<>();
        settings.byKey()
                .forEach(
                        (name, setting) -> {
                            if (name.startsWith(prefix)) {
                                found.put(replacement + name.substring(prefix.length()), setting);
                            }
                        });
        return new Settings(found);
    }
}
