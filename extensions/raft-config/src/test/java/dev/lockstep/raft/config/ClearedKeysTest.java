package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.ConfigLoaderTest.minimal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClearedKeysTest {
    @Test
    void everyOptionalKeyCanBeCleared() {
        var required = minimal().load().settings().byKey().keySet();
        for (String key : Keys.ALL) {
            if (!required.contains(key) && !key.matches(".*\\.token(-file)?")) {
                ConfigLoader loader =
                        minimal()
                                .map(Map.of(key, "x"))
                                .map(Map.of(key, ""))
                                .map(Map.of(key, List.of()));
                assertThat(loader.load().settings().has(key)).as(key).isFalse();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "tls.key-store,transport.plaintext,false",
        "transport.listed-peers-only,transport.plaintext,false",
        "client-server.tls.key-store,client-server.listen,127.0.0.1:0",
        "admin.tls.key-store,admin.listen,127.0.0.1:0",
        "client.tls.trusted,client.seeds,127.0.0.1:9"
    })
    void onlyAFileClearsAGuard(String key, String other, String value, @TempDir Path directory)
            throws IOException {
        Path file = Files.writeString(directory.resolve("clears"), key + "=\n");
        Consumer<ConfigLoader> load =
                key.startsWith("client.") ? ConfigLoader::loadClient : ConfigLoader::load;
        List<Consumer<ConfigLoader>> accidents =
                List.of(
                        loader -> loader.arguments(Map.of(key, ""), "arguments"),
                        loader -> loader.arguments(Map.of(key, " "), "arguments"),
                        loader -> loader.environment(Map.of("LOCKSTEP_" + key, "")),
                        loader -> loader.map(Map.of(key, new StringBuilder())),
                        loader -> addEmptySystemProperty(loader, key));
        for (Consumer<ConfigLoader> accident : accidents) {
            ConfigLoader loader = minimal().map(Map.of(key, "true", other, value));
            accident.andThen(accident).accept(loader);
            assertThatThrownBy(() -> load.accept(loader))
                    .hasMessageContainingAll(key, "would turn off a configured guard");
            load.accept(loader.file(file));
            load.accept(loader.arguments(Map.of(key, ""), "nothing left to clear"));
        }
    }

    private static void addEmptySystemProperty(ConfigLoader loader, String key) {
        System.setProperty("cleared-keys." + key, "");
        try {
            loader.properties(new Properties(System.getProperties()), "cleared-keys.");
        } finally {
            System.clearProperty("cleared-keys." + key);
        }
    }

    @Test
    void argumentsMayReplaceAGuardOrAskForPlaintext() {
        ConfigLoader loader =
                minimal()
                        .map(Map.of("tls.key-store", "a", "zone", "a"))
                        .arguments(
                                Map.of(
                                        "tls.key-store",
                                        "",
                                        "tls.certificate",
                                        "b",
                                        "tls.trusted",
                                        "c",
                                        "zone",
                                        ""),
                                "arguments");
        assertThat(loader.load().tls()).isPresent();
        assertThat(loader.load().settings().has("zone")).isFalse();
        loader.arguments(Map.of("tls.certificate", "", "tls.trusted", ""), "arguments");
        assertThatThrownBy(loader::load).hasMessageContaining("transport.plaintext=true");
        loader.arguments(Map.of("transport.plaintext", true), "arguments");
        assertThat(loader.load().tls()).isEmpty();
    }

    @Test
    void emptiedAdminTokenFailsOnlyWhenCodeBuildsTheEndpoint() {
        HostConfig config =
                minimal()
                        .map(Map.of("admin.token", "x"))
                        .arguments(Map.of("admin.token", ""), "arguments")
                        .load();
        assertThatThrownBy(() -> AdminConfig.builder(config))
                .hasMessageContainingAll("'admin.token' (arguments)", "empty");
    }

    @Test
    void emptyVariableClearsNothing() {
        ConfigLoader loader =
                minimal()
                        .map(Map.of("election-timeout", "2s"))
                        .environment(Map.of("LOCKSTEP_ELECTION_TIMEOUT", ""));
        assertThatThrownBy(loader::load).hasMessageContaining("LOCKSTEP_ELECTION_TIMEOUT");
    }

    @Test
    void emptyZoneVariableIsIgnored() {
        Map<String, String> empty = Map.of("LOCKSTEP_ZONE", "");
        assertThat(minimal().environment(empty).load().settings().has("zone")).isFalse();
        ConfigLoader loader =
                minimal().environment(Map.of("LOCKSTEP_ZONE", "a")).environment(empty);
        assertThat(loader.load().settings().byKey().get("zone").value()).isEqualTo("a");
    }

    @ParameterizedTest
    @CsvSource({
        "client-server.token,client-server.listen",
        "admin.token,admin.listen",
        "admin.token-file,admin.listen",
        "client.token,client.seeds",
        "client.token-file,client.seeds"
    })
    void emptyTokenIsRefusedFromEverySource(String key, String address) {
        Consumer<ConfigLoader> load =
                key.startsWith("client.") ? ConfigLoader::loadClient : ConfigLoader::load;
        List<Consumer<ConfigLoader>> sources =
                List.of(
                        loader -> loader.map(Map.of(key, "")),
                        loader -> loader.arguments(Map.of(key, " "), "arguments"),
                        loader -> loader.environment(Map.of("LOCKSTEP_" + key, "")),
                        loader -> addEmptySystemProperty(loader, key));
        for (Consumer<ConfigLoader> source : sources) {
            for (Map<String, String> earlier :
                    List.of(Map.<String, String>of(), Map.of(key, "x"), Map.of(key, ""))) {
                ConfigLoader loader = minimal().map(Map.of(address, "127.0.0.1:9")).map(earlier);
                source.accept(loader);
                assertThatThrownBy(() -> load.accept(loader))
                        .hasMessageContainingAll(key, "is empty", "Give it a value");
            }
        }
    }

    @Test
    void tokenIsClearedWithItsPortOrBesideItsReplacement() {
        ConfigLoader loader =
                minimal()
                        .map(Map.of("client-server.listen", "127.0.0.1:0", "admin.listen", "0"))
                        .map(Map.of("client-server.token", "t", "admin.token-file", "missing"))
                        .map(Map.of("client-server.token", "", "client-server.listen", ""))
                        .map(Map.of("admin.token-file", "", "admin.token", "t"));
        assertThat(loader.load().clientServer()).isEmpty();
        assertThat(loader.load().settings().has("admin.token-file")).isFalse();
    }
}
