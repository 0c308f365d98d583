package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Code can add guards to configured ones, but cannot turn them off. */
class ConfiguredGuardsTest {
    private static final TlsOptions TLS = TlsOptions.of(Path.of("own"), Path.of("ca"));
    private static final TlsOptions OTHER_CA = TLS.withTrusted(Path.of("other"));

    @TempDir Path directory;

    @Test
    @Tag("slow")
    void tokenAppliesBesideAnAuthorizer() throws IOException {
        HostConfig config =
                config(
                        "transport.bind-address=127.0.0.1:0",
                        "client-server.listen=127.0.0.1:0",
                        "client-server.token=right");
        try (RaftHost host = config.hostBuilder().start();
                ClientServer server =
                        config.clientServer()
                                .orElseThrow()
                                .authorizer((client, group, operation) -> group.equals("g"))
                                .start(host)) {
            host.open("g", List.of(config.node()), new Echo()).awaitReady().join();
            assertThat(read(server, "right", "g")).isEqualTo(Payload.EMPTY);
            assertThatThrownBy(() -> read(server, "wrong", "g"))
                    .hasMessageContaining("not authorized");
            assertThatThrownBy(() -> read(server, "right", "h"))
                    .hasMessageContaining("not authorized");
        }
    }

    @Test
    void clientPortKeepsItsTlsSettings() {
        String[] tls = {"client-server.tls.certificate=own", "client-server.tls.trusted=ca"};
        assertRefused(clientServer(tls).tls(OTHER_CA), "client-server.tls.*");
        assertRefused(clientServer(tls).clientCertificates(false), "client-certificates");
        assertRefused(
                clientServer("client-server.client-certificates=true")
                        .tls(TLS)
                        .clientCertificates(false),
                "client-certificates");
        assertRefused(
                clientServer("client-server.plaintext=false").plaintext(true),
                "client-server.plaintext=false");
        assertRefused(clientServer().clientCertificates(true), "without TLS none would be checked");
    }

    @Test
    void peerPortKeepsItsGuards() {
        HostConfig tls = config("tls.certificate=own", "tls.trusted=ca");
        assertRefused(tls.hostBuilder().transport(NettyTransport.plaintext()), "tls.*");
        assertRefused(tls.hostBuilder().transport(NettyTransport.tls(OTHER_CA)), "tls.*");
        for (String setting :
                List.of("transport.listed-peers-only=true", "transport.bind-address=127.0.0.1:0")) {
            assertRefused(
                    config(setting).hostBuilder().transport(NettyTransport.plaintext()),
                    setting.split("=", 2)[0]);
        }
    }

    @Test
    @Tag("slow")
    void wrapperDropsNoGuardOfThePeerPort() throws IOException {
        String bind = "transport.bind-address=127.0.0.1:0";
        HostConfig listed = config(bind, "transport.listed-peers-only=true");
        Transport open = NettyTransport.plaintext(config(bind).transportOptions());
        assertRefused(listed.hostBuilder().transport(wrap(open)), "transport.listed-peers-only");
        HostConfig tls = config(bind, "tls.certificate=own", "tls.trusted=ca");
        assertThat(tls.newTransport()).as("taken, but not used").isNotNull();
        assertThatThrownBy(tls.hostBuilder().transport(wrap(open))::start)
                .hasMessageContaining("tls.*");
        listed.hostBuilder().transport(wrap(listed.newTransport())).start().close();
    }

    private static Transport wrap(Transport transport) {
        return (Transport)
                Proxy.newProxyInstance(
                        Transport.class.getClassLoader(),
                        new Class<?>[] {Transport.class},
                        (_, method, arguments) -> method.invoke(transport, arguments));
    }

    @Test
    void peersFromCodeNeedThePlaintextOptInToo() {
        assertRefused(
                config("transport.bind-address=127.0.0.1:0").hostBuilder().peers("n1=192.0.2.1:1"),
                "transport.plaintext=true");
    }

    @Test
    void adminPortKeepsItsGuards() {
        HostConfig token = config("admin.listen=0", "admin.token=right");
        HostConfig tls = config("admin.tls.certificate=own", "admin.tls.trusted=ca");
        assertRefused(token.hostBuilder().extension(AdminServer.builder().build()), "admin.token");
        assertRefused(tls.hostBuilder().extension(AdminServer.builder().build()), "admin.tls.*");
        assertThatThrownBy(AdminConfig.builder(token).token("other")::build)
                .hasMessageContaining("admin.token");
        assertThatThrownBy(AdminConfig.builder(tls).tls(OTHER_CA)::build)
                .hasMessageContaining("admin.tls.*");
        assertThat(AdminConfig.builder(token).tls(TLS).listen("0").build()).isNotNull();
    }

    @Test
    void tlsOptionsMayOnlyBeNarrowed() {
        TlsOptions both = TLS.withProtocols("TLSv1.3", "TLSv1.2");
        assertThat(TLS.withReloadInterval(Duration.ofHours(1)).isAsStrictAs(both)).isTrue();
        assertThat(both.isAsStrictAs(TLS)).isFalse();
        assertThat(OTHER_CA.isAsStrictAs(TLS)).isFalse();
        assertThat(TLS.withCiphers("a").isAsStrictAs(TLS)).isTrue();
        assertThat(TLS.isAsStrictAs(TLS.withCiphers("a"))).isFalse();
        assertThat(TLS.withCiphers("a", "b").isAsStrictAs(TLS.withCiphers("a"))).isFalse();
    }

    private static Payload read(ClientServer server, String token, String group) {
        try (RaftClient client =
                RaftClient.builder().cluster("c").seeds(server.address()).token(token).build()) {
            return client.group(group).read(Payload.EMPTY).join();
        }
    }

    /** The settings are checked before the host is used. */
    private static void assertRefused(ClientServer.Builder builder, String key) {
        assertThatThrownBy(() -> builder.start(null))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(key);
    }

    private void assertRefused(RaftHost.Builder builder, String key) {
        assertThatThrownBy(() -> builder.start().close())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(key);
        assertThat(directory).isEmptyDirectory();
    }

    private ClientServer.Builder clientServer(String... settings) {
        return loader(settings)
                .map(Map.of("client-server.listen", "127.0.0.1:0"))
                .load()
                .clientServer()
                .orElseThrow();
    }

    private HostConfig config(String... settings) {
        return loader(settings).load();
    }

    private ConfigLoader loader(String... settings) {
        Map<String, Object> values = new HashMap<>();
        values.put("cluster", "c");
        values.put("node", "n1");
        values.put("peers", "n1=127.0.0.1:1");
        values.put("storage.directory", directory);
        values.put("storage.segment-bytes", "64KiB");
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            values.put(parts[0], parts[1]);
        }
        return HostConfig.loader().map(values);
    }

    private static final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
