package dev.lockstep.raft.config;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A host's configuration: identity, options, threads, storage, transport and TLS. Immutable.
 *
 * <pre>{@code
 * HostConfig config = HostConfig.loader().file(path).environment().load();
 * RaftHost host = config.hostBuilder().start();
 * }</pre>
 */
public final class HostConfig {
    private final Settings settings;
    private final ClusterId cluster;
    private final NodeId node;
    private final List<PeerAddress> peers;
    private final Path directory;
    private final RaftOptions options;
    private final Map<String, RaftOptions> groups = new TreeMap<>();
    private final FileStorage storage;
    private final TransportConfig transport;
    private final @Nullable AutopilotOptions autopilot;
    private volatile @Nullable NettyTransport taken;

    HostConfig(Settings settings, Map<String, Map<String, Setting>> groupSettings) {
        this.settings = settings;
        cluster = settings.require("cluster").as(value -> new ClusterId(Values.text(value)));
        node = settings.require("node").as(value -> NodeId.of(Values.text(value)));
        peers = readPeers(settings, node);
        directory =
                settings.require("storage.directory")
                        .as(value -> Locations.dataDirectory(value, Path.of("")));
        options = readOptions(settings);
        groupSettings.forEach(
                (group, overrides) ->
                        groups.put(group, readOptions(settings.overriddenBy(overrides))));
        storage = settings.apply(Keys.STORAGE, FileStorage.in(directory));
        transport = TransportConfig.read(settings, peers);
        autopilot = readAutopilot(settings);
        settings.apply(Keys.HOST, RaftHost.builder()); // reports invalid values at load time
        if (!isWitness()) { // a witness takes the founders from the other hosts
            FounderKeys.check(settings, node, peers);
        }
        ClientConfig.server(settings);
        BackupConfig.schedule(settings, directory);
        addAdmin(RaftHost.builder());
    }

    Settings settings() {
        return settings;
    }

    private void addAdmin(RaftHost.Builder builder) {
        if (!settings.has("admin.listen")) {
            return;
        }
        try {
            builder.extension(AdminConfig.extension(this));
        } catch (NoClassDefFoundError e) {
            throw new IllegalArgumentException(
                    settings.require("admin.listen")
                            + " needs the dependency dev.lockstep:raft-admin; add it and, on the"
                            + " module path, require dev.lockstep.raft.admin",
                    e);
        }
    }

    /** Returns a loader without any source. */
    public static ConfigLoader loader() {
        return new ConfigLoader();
    }

    /**
     * Returns a new builder that is ready to start, with a transport of its own and, if {@code
     * admin.listen} is set, the admin endpoint. Its {@code start} fails if code replaces either
     * with one that lacks a configured guard.
     *
     * @throws IllegalArgumentException if this host {@linkplain #isWitness is a witness}
     */
    public RaftHost.Builder hostBuilder() {
        if (isWitness()) {
            throw new IllegalArgumentException(
                    settings.require("witnesses")
                            + " names this node, "
                            + node
                            + ", and a witness has no state for an application to use. Nothing was"
                            + " started. Run 'lockstep witness' on this node instead");
        }
        RaftHost.Builder builder = newBuilder();
        BackupConfig.schedule(settings, directory).ifPresent(builder::extension);
        return builder;
    }

    /** Returns whether the key {@code witnesses} names this host. */
    public boolean isWitness() {
        return List.of(settings.get("witnesses", Values::list, new String[0]))
                .contains(node.value());
    }

    /**
     * Returns a new builder of a {@linkplain RaftHost.Builder#witnesses witness}, like {@link
     * #hostBuilder} but without scheduled backups.
     *
     * @throws IllegalArgumentException unless this host {@linkplain #isWitness is a witness}
     */
    public RaftHost.Builder witnessBuilder() {
        if (!isWitness()) {
            throw new IllegalArgumentException(
                    "the key 'witnesses' does not name this node, "
                            + node
                            + ". Nothing was started. Add it there on every host, or correct "
                            + settings.require("node"));
        }
        return newBuilder();
    }

    private RaftHost.Builder newBuilder() {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster(cluster.value())
                        .node(node.value())
                        .peers(peers)
                        .options(options)
                        .storage(storage)
                        .transport(transport.create())
                        .extension(new ConfiguredGuards(this));
        // Named groups are checked by start(). The lookup covers other spellings of their names.
        groups.forEach(builder::groupOptions);
        builder.groupOptions(group -> groups.get(KeyName.foldGroup(group)));
        addAdmin(builder);
        if (autopilot != null) {
            builder.autopilot(autopilot);
        }
        return settings.apply(Keys.HOST, builder);
    }

    /**
     * Creates an unstarted transport. To keep a reference to a host's transport, pass this one to
     * {@link RaftHost.Builder#transport}.
     */
    public NettyTransport newTransport() {
        NettyTransport created = transport.create();
        taken = created;
        return created;
    }

    /** Returns the transport with the configured guards that code took last, and may wrap. */
    @Nullable NettyTransport takenTransport() {
        return taken;
    }

    /**
     * Returns a new builder of this host's client server, or empty if none is configured. Start it
     * after the host. The configured token and TLS settings stay in force whatever code adds.
     */
    public Optional<ClientServer.Builder> clientServer() {
        return ClientConfig.server(settings);
    }

    /** Returns the cluster's name. */
    public ClusterId cluster() {
        return cluster;
    }

    /** Returns this host's name. */
    public NodeId node() {
        return node;
    }

    /** Returns the peers, including this host. */
    public List<PeerAddress> peers() {
        return peers;
    }

    /** Returns the data directory, which is relative if it was given so. */
    public Path directory() {
        return directory;
    }

    /** Returns the host's options. */
    public RaftOptions options() {
        return options;
    }

    /** Returns the host's options with a group's overrides applied. */
    public RaftOptions options(String group) {
        return groups.getOrDefault(KeyName.foldGroup(group), options);
    }

    /** Returns the transport's options. */
    public NettyOptions transportOptions() {
        return transport.options();
    }

    /** Returns the TLS options, or empty for plaintext. */
    public Optional<TlsOptions> tls() {
        return Optional.ofNullable(transport.tls());
    }

    private static @Nullable AutopilotOptions readAutopilot(Settings settings) {
        AutopilotOptions options = settings.apply(Keys.AUTOPILOT, AutopilotOptions.defaults());
        for (Keys.Key<?> key : Keys.AUTOPILOT) {
            if (settings.has(key.name()) && !settings.has("autopilot.enabled")) {
                throw new IllegalArgumentException(
                        settings.require(key.name())
                                + " has no effect by itself; set autopilot.enabled to true or false");
            }
        }
        return settings.get("autopilot.enabled", Values::bool, false) ? options : null;
    }

    private static RaftOptions readOptions(Settings settings) {
        RaftOptions.Builder builder = settings.apply(Keys.RAFT, RaftOptions.defaults().with());
        return settings.validate(builder::build);
    }

    private static List<PeerAddress> readPeers(Settings settings, NodeId self) {
        Setting setting = settings.require("peers");
        List<PeerAddress> peers =
                setting.as(value -> PeerAddress.parseList(String.join(",", Values.list(value))));
        if (!setting.as(value -> Peers.at(peers)).nodes().contains(self)) {
            throw new IllegalArgumentException(
                    setting
                            + " doesn't name this node, "
                            + self
                            + "; add its address or correct "
                            + settings.require("node"));
        }
        return peers;
    }
}
