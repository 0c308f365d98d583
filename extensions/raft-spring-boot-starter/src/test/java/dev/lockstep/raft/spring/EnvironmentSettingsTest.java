package dev.lockstep.raft.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.PeerAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.support.SystemEnvironmentPropertySourceEnvironmentPostProcessor;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SimpleCommandLinePropertySource;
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
        return SingleNode.loadOrDefault(new EnvironmentSettings(environment), HostConfig.loader());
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
    void variablesWithTheEnvironmentPrefixOverrideThoseWithout() {
        Map<String, Object> variables =
                Map.of(
                        "MYSHOP_LOCKSTEP_STORAGE_DIRECTORY", "prefixed",
                        "MY_SHOP_LOCKSTEP_PEERS_0", "n1=127.0.0.1:9",
                        "OTHER_LOCKSTEP_NODE", "n2",
                        "LOCKSTEP_STORAGE_DIRECTORY", "plain",
                        "LOCKSTEP_CLUSTER", "plain");
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        SpringApplication application = new SpringApplication();
        application.setEnvironmentPrefix("my-shop");
        new SystemEnvironmentPropertySourceEnvironmentPostProcessor()
                .postProcessEnvironment(environment, application);
        HostConfig config = load();
        assertThat(config.directory()).hasToString("prefixed");
        assertThat(config.peers()).map(PeerAddress::port).containsExactly(9);
        assertThat(config.cluster().value()).isEqualTo("plain");
    }

    private static PropertySource<?> unlisted(Map<String, Object> values) {
        return new PropertySource<>("unlisted", values) {
            @Override
            public Object getProperty(String name) {
                return values.get(name);
            }
        };
    }

    @Test
    void sourceThatCannotListItsNamesKeepsItsPrecedence() {
        environment
                .getPropertySources()
                .addFirst(
                        unlisted(
                                Map.of(
                                        "lockstep.cluster",
                                        "unlisted",
                                        "lockstep.storage.directory",
                                        "unlisted",
                                        "lockstep.peers[0]",
                                        "n1=127.0.0.1:8",
                                        "lockstep.peers[1]",
                                        "n2=127.0.0.1:9")));
        override("profile", "lockstep.cluster", "profile");
        ConfigurationPropertySources.attach(environment);
        HostConfig config = load();
        assertThat(config.cluster().value()).isEqualTo("profile");
        assertThat(config.directory()).hasToString("unlisted");
        assertThat(config.peers()).map(PeerAddress::port).containsExactly(8, 9);
    }

    @Test
    void dataInTheFormerlyUsedDirectoryIsNotAbandoned(@TempDir Path root) throws IOException {
        Path former = Files.createDirectory(root.resolve("former"));
        Path current = root.resolve("current");
        Files.createFile(former.resolve("identity"));
        override("file", "lockstep.storage.directory", former.toString());
        environment
                .getPropertySources()
                .addFirst(unlisted(Map.of("lockstep.storage.directory", current)));
        assertThatThrownBy(this::load).hasMessageContainingAll(former.toString(), "Move the data");
        Files.move(former, current);
        assertThat(load().directory()).isEqualTo(current);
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
        override("alone", "lockstep.single-node", "true");
        environment.getPropertySources().remove("yaml");
        assertThat(load().node().value()).isEqualTo("single-node");
        override("profile", "lockstep.join", "true");
        assertThatThrownBy(() -> new MemberConfiguration(environment, null))
                .hasMessageContaining("no cluster to join");
    }

    @Test
    void foundersChangeHowTheStarterJoins() {
        override("profile", "lockstep.join", "yes");
        assertThat(new EnvironmentSettings(environment).joinsWithoutFounders()).isTrue();
        environment
                .getPropertySources()
                .addFirst(
                        new SystemEnvironmentPropertySource(
                                "variables", Map.of("LOCKSTEP_FOUNDERS", "n1,n2")));
        assertThat(new EnvironmentSettings(environment).joinsWithoutFounders()).isFalse();
        override("empty", "lockstep.founders", "${FOUNDERS:}");
        assertThat(new EnvironmentSettings(environment).joinsWithoutFounders()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"lockstep.temporary, true", "lockstep.peers, ''"})
    void localNodeIgnoresTheFoundersOfItsCluster(String key, String value) {
        override("cluster", "lockstep.founders", "n1,n2");
        override("profile", key, value);
        override("alone", "lockstep.single-node", "true");

        assertThat(load().node().value()).isEqualTo("single-node");
    }

    @Test
    void foundersWithoutPeersAreIgnored() {
        override("alone", "lockstep.single-node", "true");

        environment.getPropertySources().remove("yaml");
        override("profile", "lockstep.founders", "n1,n2");
        assertThat(load().node().value()).isEqualTo("single-node");
    }

    @Test
    void emptyPeersDoNotSelectTheSingleNode() {
        override("profile", "lockstep.peers", "${PEERS:}");
        assertThatThrownBy(this::load).hasMessageContaining("'lockstep.peers' (profile)");
    }

    @Test
    void profileClearsPeersWithTheirSettings() {
        override("a", "lockstep.tls.key-store", "${UNSET}");
        override("b", "lockstep.client.seeds", "127.0.0.1:9");
        override("c", "lockstep.client.seeds", "");
        override("d", "lockstep.cluster", "");
        override("e", "lockstep.peers", "");
        override("alone", "lockstep.single-node", "true");

        assertThat(new PropertyCondition.Member().holds(environment)).isTrue();
        assertThat(load().node().value()).isEqualTo("single-node");
        assertThat(load().tls()).isEmpty();
    }

    @Test
    void emptyVariableDoesNotClearPeers() {
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("env", Map.of("LOCKSTEP_PEERS", "")));
        assertThatThrownBy(this::load).hasMessageContaining("For a single local node");
    }

    /** Runs a check with each source that can empty the key by accident. */
    private void withEachAccident(String key, Runnable check) {
        String name = "lockstep." + key;
        for (PropertySource<?> source :
                List.of(
                        new SimpleCommandLinePropertySource("--" + name + "="),
                        new SimpleCommandLinePropertySource("--" + name),
                        new SimpleCommandLinePropertySource("--" + name + "= "),
                        new SimpleCommandLinePropertySource(
                                "renamed", new String[] {"--" + name + "[0]="}),
                        new MapPropertySource("systemProperties", Map.of(name, "")),
                        new MapPropertySource("spring.application.json", Map.of(name, List.of())),
                        new SystemEnvironmentPropertySource("variables", Map.of(name, "")),
                        new MapPropertySource("profile", Map.of(name, "${UNSET:}")))) {
            environment.getPropertySources().addFirst(source);
            check.run();
            environment.getPropertySources().remove(source.getName());
        }
    }

    @Test
    void onlyAFileClearsAddresses() {
        withEachAccident(
                "peers",
                () -> assertThatThrownBy(this::load).hasMessageContaining("variable is not set"));
        override("file", "lockstep.client.seeds", "127.0.0.1:9");
        withEachAccident(
                "client.seeds",
                () -> {
                    assertThat(new PropertyCondition.Member().holds(environment)).isFalse();
                    assertThatThrownBy(
                                    () ->
                                            new ClientConfiguration()
                                                    .lockstepClient(environment, null, List.of()))
                            .hasMessageContaining("variable is not set");
                });
    }

    @Test
    void onlyAFileClearsAGuard() {
        String key = "tls.key-store";
        override("file", "lockstep." + key, "${SECRET}");
        withEachAccident(
                key, () -> assertThatThrownBy(this::load).hasMessageContainingAll(key, "guard"));
        override("dev", "lockstep." + key, "");
        assertThat(load().tls()).isEmpty();
    }

    @Test
    void noSourceClearsAToken() {
        String key = "client-server.token";
        Runnable isRefused =
                () -> assertThatThrownBy(this::load).hasMessageContainingAll(key, "is empty");
        override("port", "lockstep.client-server.listen", "127.0.0.1:0");
        override("file", "lockstep." + key, "${SECRET}");
        withEachAccident(key, isRefused);
        override("dev", "lockstep." + key, "");
        isRefused.run();
    }

    @Test
    void optionalTlsMayBeLeftEmpty() {
        override("file", "lockstep.tls.key-store", "${UNSET:}");
        withEachAccident("tls.key-store", () -> assertThat(load().tls()).isEmpty());
    }

    @Test
    void memberCannotTakeTheNameOfTheSingleNode() {
        override("a", "lockstep.node", "single-node");
        override("b", "lockstep.peers", "single-node=127.0.0.1:9");
        assertThatThrownBy(this::load).hasMessageContaining("reserved");
    }
}
