package dev.lockstep.raft.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

class EnvironmentSettingsTest {
    private final StandardEnvironment environment = new StandardEnvironment();

    @BeforeEach
    void addYaml() throws IOException {
        String yaml =
                """
                lockstep:
                  cluster: shop
                  node: n1
                  peers:
                    - n1=127.0.0.1:${port:7101}
                    - n2=127.0.0.1:7102
                  storage.directory: 64MB
                  electionTimeout: 2s
                  cache_bytes: 64MB
                  coordination.leaseTtl: 3s
                  groups:
                    "[orders.eu]":
                      snapshot-bytes: 1GB
                """;
        var sources = environment.getPropertySources();
        sources.forEach(source -> sources.remove(source.getName()));
        new YamlPropertySourceLoader()
                .load("yaml", new ByteArrayResource(yaml.getBytes(UTF_8)))
                .forEach(sources::addLast);
    }

    private void override(String source, String key, String value) {
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource(source, Map.of(key, value)));
    }

    private HostConfig load() {
        return SingleNode.loadOrDefault(new EnvironmentSettings(environment));
    }

    @Test
    void readsListsPlaceholdersRelaxedNamesAndDataSizes() {
        HostConfig config = load();
        assertThat(config.peers()).map(PeerAddress::port).containsExactly(7101, 7102);
        assertThat(config.options().electionTimeout()).hasSeconds(2);
        assertThat(config.options().cacheBytes()).isEqualTo(64 << 20);
        assertThat(config.options("orders.eu").snapshotBytes()).isEqualTo(1 << 30);
        assertThat(config.directory()).hasToString("64MB");
    }

    @Test
    void variablesOverrideFilesAndReplaceWholeLists() {
        Map<String, Object> variables =
                Map.of(
                        "LOCKSTEP_PEERS_0",
                        "n1=127.0.0.1:9",
                        "LOCKSTEP_CACHEBYTES",
                        "2MB",
                        "LOCKSTEP_SERVICE_HOST",
                        "ignored");
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("variables", variables));
        assertThat(load().peers()).map(PeerAddress::port).containsExactly(9);
        assertThat(load().options().cacheBytes()).isEqualTo(2 << 20);
    }

    @Test
    void placeholderMustResolveUnlessItIsOverridden() {
        override("file", "lockstep.node", "${POD_NAME}");
        assertThatThrownBy(this::load).hasMessageContainingAll("lockstep.node", "POD_NAME");
        override("systemProperties", "lockstep.node", "n2");
        assertThat(load().node().value()).isEqualTo("n2");
    }

    @Test
    void misspelledKeyNamesItsSource() {
        override("profile", "lockstep.peer", "n1=127.0.0.1:9");
        assertThatThrownBy(this::load).hasMessageContaining("(profile); did you mean 'peers'");
    }

    @Test
    void misspelledVariablesDoNotSelectTheSingleNode() {
        for (String name :
                new String[] {
                    "LOCKSTEP_PEER", "LOCKSTEP_PEERS_N1", "LOCKSTEP_SEEDS", "LOCKSTEP_CLIENT_SEED"
                }) {
            environment
                    .getPropertySources()
                    .replace(
                            "yaml",
                            new SystemEnvironmentPropertySource(
                                    "yaml", Map.of(name, "127.0.0.1:9")));
            assertThatThrownBy(this::load).hasMessageContainingAll(name, "would run alone");
        }
    }

    @Test
    void joiningNeedsPeers() {
        environment.getPropertySources().remove("yaml");
        assertThat(load().node().value()).isEqualTo("single-node");
        override("profile", "lockstep.join", "true");
        assertThatThrownBy(() -> new MemberConfiguration(environment))
                .hasMessageContaining("no cluster to join");
    }

    @Test
    void emptyPeersDoNotSelectTheSingleNode() {
        override("profile", "lockstep.peers", "${PEERS:}");
        assertThatThrownBy(this::load).hasMessageContaining("'lockstep.peers' (profile)");
    }

    @Test
    void memberCannotTakeTheNameOfTheSingleNode() {
        override("a", "lockstep.node", "single-node");
        override("b", "lockstep.peers", "single-node=127.0.0.1:9");
        assertThatThrownBy(this::load).hasMessageContaining("reserved");
    }
}
