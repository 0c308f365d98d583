package dev.lockstep.raft.runtime.capability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReservedAttributesTest {
    @ParameterizedTest
    @CsvSource({
        "admin, http://n1:81, https://wiki/admin, https://proxy",
        "client, [::1]:7100, acme, proxy:1",
        "application-version, 3, 2.1, 4"
    })
    void applicationDataDoesNotReplaceLockstepsValue(
            String key, String original, String data, String override) {
        HostAttributes both =
                HostAttributes.NONE.with(key, original).with(key, "alice").with(key, data);
        assertThat(both.values()).containsEntry(key, data);
        assertThat(ReservedAttributes.get(both.values(), key)).isEqualTo(original);
        assertThat(both.with(key, "").values()).isEqualTo(Map.of(key, original));
        assertThat(both.with(key, override).values()).isEqualTo(Map.of(key, override));
        assertThat(HostAttributes.NONE.with(key, "alice").with(key, data).values())
                .isEqualTo(Map.of(key, data));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "admin",
                "feature-level",
                "memory-bytes",
                "supports.commands",
                "observed.n2",
                "election-timeouts"
            })
    void internalKeysAreRefused(String name) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> HostAttributes.NONE.with("lockstep." + name, "1"))
                .withMessageContaining("Lockstep sets it");
    }
}
