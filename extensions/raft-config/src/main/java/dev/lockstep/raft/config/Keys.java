package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.Values.address;
import static dev.lockstep.raft.config.Values.bool;
import static dev.lockstep.raft.config.Values.duration;
import static dev.lockstep.raft.config.Values.intBytes;
import static dev.lockstep.raft.config.Values.integer;
import static dev.lockstep.raft.config.Values.list;
import static dev.lockstep.raft.config.Values.longBytes;
import static dev.lockstep.raft.runtime.options.OptionText.isAuto;

import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.options.GroupKey;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Every configuration key, and what it sets. */
final class Keys {
    static final List<Key<RaftOptions.Builder>> RAFT =
            GroupKey.ALL.stream().map(Keys::key).toList();

    static final List<Key<RaftHost.Builder>> HOST =
            List.of(
                    key(
                            "memory-bytes",
                            (b, v) ->
                                    b.memoryBytes(
                                            isAuto(v)
                                                    ? MemoryBudget.defaultLimitBytes()
                                                    : longBytes(v))),
                    key("zone", (b, v) -> b.zone(Values.text(v))),
                    key("founders", (b, v) -> b.founders(list(v))),
                    key("join", (b, v) -> b.join(bool(v))),
                    key("witnesses", (b, v) -> b.witnesses(list(v))),
                    key("core-threads", (b, v) -> b.coreThreads(integer(v))),
                    key("apply-threads", (b, v) -> b.applyThreads(integer(v))),
                    key("stall-timeout", (b, v) -> b.stallTimeout(duration(v))));

    static final List<Key<AutopilotOptions>> AUTOPILOT =
            List.of(
                    key("autopilot.dead-after", (b, v) -> b.withDeadAfter(duration(v))),
                    key("autopilot.stable-after", (b, v) -> b.withStableAfter(duration(v))),
                    key("autopilot.min-voters", (b, v) -> b.withMinVoters(integer(v))),
                    key("autopilot.standbys", (b, v) -> b.withStandbys(list(v))),
                    key("autopilot.never-promote", (b, v) -> b.withNeverPromote(list(v))));

    static final List<Key<ScheduledBackups.Builder>> BACKUP =
            List.of(
                    key("backup.interval", (b, v) -> b.interval(duration(v))),
                    key("backup.keep", (b, v) -> b.keep(integer(v))),
                    key("backup.compress", (b, v) -> b.compress(Values.bool(v))),
                    key("backup.except", (b, v) -> b.except(list(v))));

    static final List<Key<FileStorage>> STORAGE =
            List.of(
                    key(
                            "storage.snapshot-directory",
                            (b, v) -> b.withSnapshotDirectory(Values.path(v))),
                    key("storage.segment-bytes", (b, v) -> b.withSegmentBytes(intBytes(v))),
                    key(
                            "storage.log-bytes",
                            (b, v) ->
                                    b.withLogBytes(
                                            isAuto(v) ? FileStorage.AUTO_LOG_BYTES : longBytes(v))),
                    key(
                            "storage.snapshot-bytes-per-second",
                            (b, v) -> b.withSnapshotBytesPerSecond(longBytes(v))));

    static final List<Key<NettyOptions.Builder>> TRANSPORT =
            List.of(
                    key("transport.bind-address", (b, v) -> b.bindAddress(address(v))),
                    key("transport.connect-timeout", (b, v) -> b.connectTimeout(duration(v))),
                    key("transport.handshake-timeout", (b, v) -> b.handshakeTimeout(duration(v))),
                    key("transport.max-frame-bytes", (b, v) -> b.maxFrameBytes(intBytes(v))),
                    key(
                            "transport.max-queued-control-bytes",
                            (b, v) -> b.maxQueuedControlBytes(longBytes(v))),
                    key(
                            "transport.max-queued-log-bytes",
                            (b, v) -> b.maxQueuedLogBytes(longBytes(v))),
                    key(
                            "transport.max-queued-snapshot-bytes",
                            (b, v) -> b.maxQueuedSnapshotBytes(longBytes(v))),
                    key("transport.keepalive-interval", (b, v) -> b.keepaliveInterval(duration(v))),
                    key("transport.keepalive-timeout", (b, v) -> b.keepaliveTimeout(duration(v))),
                    key("transport.listed-peers-only", (b, v) -> b.listedPeersOnly(bool(v))));

    static final List<Key<TlsOptions>> TLS =
            List.of(
                    key("tls.key-alias", (b, v) -> b.withKeyAlias(Values.text(v))),
                    key("tls.protocols", (b, v) -> b.withProtocols(list(v))),
                    key("tls.ciphers", (b, v) -> b.withCiphers(list(v))),
                    key("tls.reload-interval", (b, v) -> b.withReloadInterval(duration(v))));

    static final List<Key<ClientServer.Builder>> CLIENT_SERVER =
            List.of(
                    key("client-server.listen", (b, v) -> b.listen(Values.name(v))),
                    key("client-server.advertise", (b, v) -> b.advertise(Values.name(v))),
                    key("client-server.plaintext", (b, v) -> b.plaintext(bool(v))),
                    key(
                            "client-server.client-certificates",
                            (b, v) -> b.clientCertificates(bool(v))),
                    key("client-server.max-connections", (b, v) -> b.maxConnections(integer(v))),
                    key(
                            "client-server.max-connections-per-client",
                            (b, v) -> b.maxConnectionsPerClient(integer(v))),
                    key(
                            "client-server.max-requests-per-client",
                            (b, v) -> b.maxRequestsPerClient(integer(v))),
                    key(
                            "client-server.max-subscriptions-per-client",
                            (b, v) -> b.maxSubscriptionsPerClient(integer(v))),
                    key(
                            "client-server.max-sessions-per-client",
                            (b, v) -> b.maxSessionsPerClient(integer(v))),
                    key(
                            "client-server.max-bytes-per-client",
                            (b, v) -> b.maxBytesPerClient(intBytes(v))),
                    key(
                            "client-server.max-request-bytes",
                            (b, v) -> b.maxRequestBytes(intBytes(v))),
                    key(
                            "client-server.handshake-timeout",
                            (b, v) -> b.handshakeTimeout(duration(v))));

    static final List<Key<RaftClient.Builder>> CLIENT =
            List.of(
                    key("client.seeds", (b, v) -> b.seeds(list(v))),
                    key("client.timeout", (b, v) -> b.timeout(duration(v))),
                    key("client.token", (b, v) -> b.token(Values.token(v, "client.token"))),
                    key(
                            "client.token-file",
                            (b, v) ->
                                    b.tokenSupplier(ClientConfig.tokenFile(Values.secretPath(v)))),
                    key("client.plaintext", (b, v) -> b.plaintext(bool(v))));

    /** Keys that are read by name because they have no setter of their own. */
    private static final List<String> OTHER =
            List.of(
                    "cluster",
                    "node",
                    "peers",
                    "autopilot.enabled",
                    "storage.directory",
                    "transport.min-backoff",
                    "transport.max-backoff",
                    "transport.plaintext",
                    "tls-migration",
                    "backup.directory",
                    "client-server.token",
                    "client-server.previous-token",
                    "admin.listen",
                    "admin.advertise",
                    "admin.allowed-hosts",
                    "admin.token",
                    "admin.token-file",
                    "admin.plaintext",
                    "admin.metrics-per-group",
                    "tls.bundle",
                    "tls.certificate",
                    "tls.key",
                    "tls.trusted",
                    "tls.key-store",
                    "tls.key-store-password",
                    "tls.trust-store",
                    "tls.trust-store-password");

    static final List<String> ALL =
            Stream.of(
                            OTHER,
                            names(RAFT),
                            names(HOST),
                            names(AUTOPILOT),
                            names(BACKUP),
                            names(STORAGE),
                            names(TRANSPORT),
                            names(TLS),
                            List.of(TransportConfig.NAMING),
                            names(CLIENT_SERVER),
                            tlsNames("client-server."),
                            tlsNames("admin."),
                            names(CLIENT),
                            tlsNames("client."))
                    .flatMap(List::stream)
                    .toList();

    static final List<String> PER_GROUP =
            names(RAFT).stream().filter(name -> !name.startsWith("host-")).toList();

    record Key<T>(String name, BiFunction<T, Object, T> setter) {}

    private Keys() {}

    private static <T> Key<T> key(String name, BiFunction<T, Object, T> setter) {
        return new Key<>(name, setter);
    }

    private static Key<RaftOptions.Builder> key(GroupKey option) {
        return key(
                option.name(),
                (builder, value) -> {
                    option.setter().accept(builder, value);
                    return builder;
                });
    }

    private static <T> List<String> names(List<Key<T>> keys) {
        return keys.stream().map(Key::name).toList();
    }

    private static List<String> tlsNames(String prefix) {
        return Stream.concat(OTHER.stream(), names(TLS).stream())
                .filter(name -> name.startsWith("tls."))
                .map(prefix::concat)
                .toList();
    }
}
