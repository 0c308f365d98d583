package dev.lockstep.raft.config;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.node.HostExtension;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the {@code admin.*} keys. Only this class needs the optional dependency raft-admin. */
public final class AdminConfig {
    private AdminConfig() {}

    /**
     * Returns a builder with the configured settings, for further changes in code. Its result,
     * passed to {@link RaftHost.Builder#extension}, replaces the configured endpoint. Code cannot
     * replace a configured token or weaken configured TLS options.
     */
    @SuppressWarnings("exports") // a transitive requirement would make raft-admin mandatory
    public static AdminServer.Builder builder(HostConfig config) {
        Settings settings = config.settings();
        AdminServer.Builder builder = AdminServer.builder();
        config.peers().stream()
                .filter(peer -> peer.node().equals(config.node()))
                .forEach(self -> builder.machineName(self.host()));
        if (settings.has("admin.token") && settings.has("admin.token-file")) {
            throw TransportConfig.conflict(settings, "admin.token", "admin.token-file");
        }
        settings.get("admin.listen", v -> builder.listen(Values.name(v)), builder);
        settings.get("admin.advertise", v -> builder.advertise(Values.name(v)), builder);
        settings.get("admin.allowed-hosts", v -> builder.allowedHosts(Values.list(v)), builder);
        settings.get("admin.token", v -> builder.token(Values.token(v, "admin.token")), builder);
        settings.get("admin.token-file", v -> tokenFile(builder, Values.secretPath(v)), builder);
        settings.get("admin.plaintext", v -> builder.plaintext(Values.bool(v)), builder);
        builder.metricsPerGroup(settings.get("admin.metrics-per-group", Values::bool, true));
        Settings tls = ClientConfig.under(settings, "admin.tls.", "tls.");
        if (!tls.byKey().isEmpty()) {
            // Code may still set a token. Without one, the endpoint refuses to start without CAs.
            builder.tls(ClientConfig.tls(tls, "admin", false));
        }
        return builder.keepGuards();
    }

    static void requireGuards(HostConfig config, HostExtension endpoint) {
        ((AdminServer) endpoint).requireGuardsOf(builder(config).build());
    }

    static HostExtension extension(HostConfig config) {
        return builder(config).build();
    }

    private static AdminServer.Builder tokenFile(AdminServer.Builder builder, Path file) {
        try {
            // Warns of quotes and the like. A pipe can be read only once.
            if (Files.isRegularFile(file)) {
                ConfigEntry.readSecret(file);
            }
            return builder.tokenFile(file);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the token: " + e, e);
        }
    }
}
