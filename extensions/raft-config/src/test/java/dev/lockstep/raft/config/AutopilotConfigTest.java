package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.node.AutopilotOptions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AutopilotConfigTest {
    @Test
    void keysReachTheHostBuilder() {
        HostConfig config =
                ConfigLoaderTest.minimal()
                        .map(
                                Map.of(
                                        "autopilot.enabled",
                                        "true",
                                        "autopilot.dead-after",
                                        "1m",
                                        "autopilot.stable-after",
                                        "4s",
                                        "autopilot.min-voters",
                                        "5",
                                        "autopilot.standbys",
                                        "a,b",
                                        "autopilot.never-promote",
                                        "c"))
                        .load();
        assertThat(config.hostBuilder())
                .extracting("autopilot")
                .usingRecursiveComparison()
                .isEqualTo(
                        AutopilotOptions.defaults()
                                .withDeadAfter(Duration.ofMinutes(1))
                                .withStableAfter(Duration.ofSeconds(4))
                                .withMinVoters(5)
                                .withStandbys("a", "b")
                                .withNeverPromote("c"));
    }

    @Test
    void autopilotIsOffUnlessEnabled() {
        assertThat(ConfigLoaderTest.minimal().load().hostBuilder())
                .extracting("autopilot")
                .isNull();
        assertThatThrownBy(() -> ConfigLoaderTest.load("autopilot.standbys", "a"))
                .hasMessageContaining("set autopilot.enabled");
    }

    @Test
    void invalidValuesNameTheirKey() {
        assertThatThrownBy(() -> ConfigLoaderTest.load("autopilot.min-voters", "2"))
                .hasMessageContainingAll("autopilot.min-voters", "at least 3");
        assertThatThrownBy(() -> ConfigLoaderTest.load("autopilot.dead-after", "0s"))
                .hasMessageContainingAll("autopilot.dead-after", "must be positive");
    }
}
