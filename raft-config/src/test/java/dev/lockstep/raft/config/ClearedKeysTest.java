package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.ConfigLoaderTest.minimal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClearedKeysTest {
    @Test
    void everyOptionalKeyCanBeCleared() {
        var required = minimal().load().settings().byKey().keySet();
        for (String key : Keys.ALL) {
            if (!required.contains(key)) {
                ConfigLoader loader =
                        minimal()
                                .map(Map.of(key, "x"))
                                .map(Map.of(key, ""))
                                .map(Map.of(key, List.of()));
                assertThat(loader.load().settings().has(key)).as(key).isFalse();
            }
        }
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

    @Test
    void adminGuardsCannotBeClearedBeyondLoopback() {
        for (String key : List.of("admin.token", "admin.token-file", "admin.tls.key-store")) {
            ConfigLoader loader =
                    minimal()
                            .map(Map.of("admin.listen", "0.0.0.0:0", key, "x"))
                            .map(Map.of(key, ""));
            assertThatThrownBy(loader::load).hasMessageContainingAll(key, "without that guard");
        }
    }

    @Test
    void tokenIsClearedOnlyOnLoopbackOrWithItsPort() {
        ConfigLoader loader =
                minimal()
                        .map(
                                Map.of(
                                        "client-server",
                                        Map.of(
                                                "listen",
                                                "0.0.0.0:0",
                                                "token",
                                                "t",
                                                "plaintext",
                                                true)))
                        .map(Map.of("client-server.token", ""));
        assertThatThrownBy(loader::load).hasMessageContaining("without that guard");
        assertThat(loader.map(Map.of("client-server.listen", "127.0.0.1:0")).load().clientServer())
                .isPresent();
        assertThat(loader.map(Map.of("client-server.listen", "")).load().clientServer()).isEmpty();
    }
}
