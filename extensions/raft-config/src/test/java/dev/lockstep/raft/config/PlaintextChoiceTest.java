package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.ConfigLoaderTest.minimal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.CharBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PlaintextChoiceTest {
    private static final String PEERS = "transport.plaintext";

    private static ConfigLoader withAddress(String section) {
        return minimal()
                .map(
                        Map.of(
                                section.equals("client") ? "client.seeds" : section + ".listen",
                                "127.0.0.1:9"));
    }

    private static ConfigLoader withTls(String section) {
        return withAddress(section)
                .map(Map.of(section + ".tls", Map.of("key-store", "a", "key-store-password", "b")));
    }

    private static Object load(String section, ConfigLoader loader) {
        return switch (section) {
            case "client" -> loader.loadClient();
            case "admin" -> AdminConfig.builder(loader.load());
            default -> loader.load().clientServer().orElseThrow();
        };
    }

    @ParameterizedTest
    @CsvSource({
        "client,client",
        "client,transport",
        "client-server,client-server",
        "client-server,transport",
        "admin,transport"
    })
    void everySourceCanChoosePlaintext(String section, String chooser) {
        String file = section + ".tls.key-store";
        String choice = chooser + ".plaintext";
        Object placeholder = CharBuffer.wrap(""); // empty, but not a string
        for (ConfigLoader loader :
                List.of(
                        withTls(section).arguments(Map.of(file, "", choice, true), "arguments"),
                        withTls(section)
                                .arguments(Map.of(choice, true), "one")
                                .arguments(Map.of(file, " "), "one"),
                        withTls(section)
                                .environment(
                                        Map.of(
                                                "LOCKSTEP_" + file,
                                                "",
                                                "LOCKSTEP_" + choice,
                                                "true")),
                        withTls(section).map(Map.of(file, placeholder, choice, true)),
                        withAddress(section)
                                .map(Map.of(file, placeholder))
                                .map(Map.of(choice, true)))) {
            assertThat(load(section, loader)).extracting("tls").isNull();
        }
    }

    @Test
    void peerWithASchemeIsNotAdvisedToUseTls() {
        Map<String, String> url = Map.of("peers", "n1=http://127.0.0.1:9");

        assertThatThrownBy(minimal().map(url)::load)
                .hasMessageContainingAll("n1", "scheme", "node=host:port")
                .hasMessageNotContaining("TLS");
        assertThat(minimal().map(url).map(Map.of(PEERS, true)).load().tls()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "client-server", "admin"})
    void accidentsStillFail(String section) {
        String file = section + ".tls.key-store";
        String token = section + ".token";
        Map<String, ?> launch = Map.of(file, "", PEERS, true);
        for (ConfigLoader loader :
                List.of(
                        withTls(section).map(Map.of(PEERS, true)).arguments(Map.of(file, ""), "a"),
                        withTls(section).arguments(Map.of(file, "", PEERS, false), "a"),
                        withAddress(section).map(Map.of(file, CharBuffer.wrap(""), PEERS, true)),
                        withAddress(section)
                                .arguments(Map.of(file, ""), "a")
                                .arguments(Map.of(PEERS, true), "a"),
                        withTls(section)
                                .map(Map.of(section + ".tls.trusted", "ca"))
                                .arguments(launch, "a"),
                        withTls(section)
                                .map(Map.of(token, "t"))
                                .arguments(launch, "a")
                                .arguments(Map.of(token, ""), "a"),
                        withTls(section)
                                .map(Map.of(section + ".plaintext", false))
                                .arguments(launch, "a"))) {
            assertThatThrownBy(() -> load(section, loader))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(section + ".t", "empty");
        }
    }
}
