package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.backup.ScheduledBackups;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BackupConfigTest {
    private static HostConfig load(Map<String, String> keys) {
        return ConfigLoaderTest.minimal().map(Map.of("backup.directory", "sets")).map(keys).load();
    }

    @Test
    void keysReachTheSchedule() {
        HostConfig config =
                load(
                        Map.of(
                                "backup.interval",
                                "6h",
                                "backup.keep",
                                "3",
                                "backup.compress",
                                "true",
                                "backup.except",
                                "a,b"));
        assertThat(config.hostBuilder())
                .extracting("extensions")
                .extracting(all -> ((Map<?, ?>) all).get(ScheduledBackups.class))
                .usingRecursiveComparison()
                .isEqualTo(
                        ScheduledBackups.to(Path.of("sets"))
                                .interval(Duration.ofHours(6))
                                .keep(3)
                                .compress(true)
                                .except("a", "b")
                                .build());
    }

    @Test
    void invalidSettingsNameTheirKey() {
        assertThatThrownBy(() -> load(Map.of("backup.keep", "0")))
                .hasMessageContainingAll("backup.keep", "at least 1");
        assertThatThrownBy(() -> load(Map.of("backup.interval", "0s")))
                .hasMessageContainingAll("backup.interval", "100 ms");
        assertThatThrownBy(() -> load(Map.of("storage.directory", "d", "backup.directory", "d/b")))
                .hasMessageContainingAll("backup.directory", "inside storage.directory");
        assertThatThrownBy(() -> ConfigLoaderTest.load("backup.interval", "1h"))
                .hasMessageContaining("set backup.directory");
    }
}
