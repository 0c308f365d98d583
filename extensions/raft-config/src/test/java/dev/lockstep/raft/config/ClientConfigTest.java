package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.ConfigLoaderTest.minimal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientConfigTest {
    @Test
    void hostServesClientsOnlyWithAListenAddress() {
        assertThat(minimal().load().clientServer()).isEmpty();
        assertThatThrownBy(() -> minimal().map(Map.of("client-server.token", "t")).load())
                .hasMessageContaining("client-server.listen");
        HostConfig config =
                minimal()
                        .map(
                                Map.of(
                                        "client-server.listen",
                                        "127.0.0.1:0",
                                        "client-server.tls.certificate",
                                        "a",
                                        "client-server.tls.trusted",
                                        "b"))
                        .load();
        assertThat(config.tls()).isEmpty();
        assertThat(config.clientServer().orElseThrow())
                .extracting("tls")
                .isEqualTo(TlsOptions.of(Path.of("a"), Path.of("b")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " \r\n", "\uFEFF\n"})
    void emptyTokenFileIsNamed(String content, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), content);
        ConfigLoader loader =
                minimal().map(Map.of("client.seeds", "127.0.0.1:9", "client.token-file", file));

        assertThatThrownBy(loader::loadClient)
                .hasMessageContainingAll("client.token-file", file + " is empty");
    }

    @Test
    void clientNeedsNoHostKeys() {
        RaftClient.Builder loaded =
                HostConfig.loader()
                        .environment(
                                Map.of(
                                        "LOCKSTEP_CLUSTER",
                                        "c",
                                        "LOCKSTEP_CLIENT_SEEDS",
                                        "a:1, b:2",
                                        "LOCKSTEP_CLIENT_TLS_TRUSTED",
                                        "ca",
                                        "LOCKSTEP_CLIENT_TOKEN",
                                        "t"))
                        .loadClient();
        assertThat(loaded)
                .usingRecursiveComparison()
                .isEqualTo(
                        RaftClient.builder()
                                .cluster("c")
                                .seeds("a:1", "b:2")
                                .tls(Path.of("ca"))
                                .token("t"));
    }
}
