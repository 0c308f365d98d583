package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.Values.text;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The {@code client-server.*} and {@code client.*} settings. */
final class ClientConfig {
    private ClientConfig() {}

    static Optional<ClientServer.Builder> server(Settings settings) {
        if (under(settings, "client-server.", "").byKey().isEmpty()) {
            return Optional.empty();
        }
        settings.require("client-server.listen");
        ClientServer.Builder builder = settings.apply(Keys.CLIENT_SERVER, ClientServer.builder());
        Settings tls = under(settings, "client-server.tls.", "tls.");
        if (!tls.byKey().isEmpty()) {
            builder.tls(tls(tls, "client-server"));
        }
        return Optional.of(builder.keepAuthorizer().keepTls());
    }

    static RaftClient.Builder client(Settings settings) {
        settings.require("client.seeds");
        RaftClient.Builder builder =
                settings.apply(
                        Keys.CLIENT,
                        settings.require("cluster")
                                .as(value -> RaftClient.builder().cluster(text(value))));
        Settings tls = under(settings, "client.tls.", "tls.");
        if (tls.byKey().keySet().equals(Set.of("tls.trusted"))) {
            return builder.tls(tls.require("tls.trusted").<Path>as(Values::path));
        }
        return tls.byKey().isEmpty() ? builder : builder.tls(tls(tls, "client"));
    }

    static Authorizer requireToken(String token) {
        if (token.isEmpty()) {
            throw new IllegalArgumentException("the token must not be empty");
        }
        return (client, group, operation) -> client.hasToken(token);
    }

    static TlsOptions tls(Settings tls, String section) {
        try {
            return tls.apply(Keys.TLS, TransportConfig.credentials(tls));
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
