package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.options.OptionText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HugeInputTest {
    private static final int MILLION = 1_000_000;

    @ParameterizedTest
    @ValueSource(strings = {"x", "groups.", "_SERVICE_PORT"})
    void hugeKeyGetsAShortMessageWithoutASuggestion(String part) {
        String key = "LOCKSTEP_" + part.repeat(MILLION / part.length());
        for (Throwable refusal :
                List.of(
                        catchThrowable(() -> HostConfig.loader().map(Map.of(key, "1"))),
                        catchThrowable(() -> HostConfig.loader().environment(Map.of(key, "1"))))) {
            assertThat(refusal.getMessage()).hasSizeLessThan(1000).contains("no key is that long");
        }
        assertThat(new ConfigEntry(key, "1", "test").nearestOf(List.of("port"))).isEmpty();
    }

    @Test
    void everyKeyOfTheLongestGroupNameIsKnown() {
        String group = "g".repeat(64);
        for (String key : Keys.PER_GROUP) {
            assertThat(KeyName.parse("lockstep.groups." + group + "." + key))
                    .isEqualTo(new KeyName(group, key));
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(ints = {60_000, MILLION})
    void noMessageQuotesAHugeValueInFull(int length) {
        for (String part : List.of("9", "x", " ", "/")) {
            String value = "1" + part.repeat(length) + "1";
            for (String key : Keys.ALL) {
                Throwable refusal =
                        catchThrowable(
                                () -> ConfigLoaderTest.minimal().map(Map.of(key, value)).load());
                if (refusal != null) {
                    assertThat(refusal).as(key).isInstanceOf(IllegalArgumentException.class);
                    assertThat(refusal.getMessage().length()).as(key).isLessThan(2000);
                }
            }
        }
    }

    @Test
    void parsersTakeHugeText(@TempDir Path directory) throws IOException {
        String spaced = "a" + " ".repeat(MILLION) + "b";
        assertThat(OptionText.strip(" " + spaced + "\n").length()).isEqualTo(spaced.length());
        Path secret = Files.writeString(directory.resolve("s"), spaced.replace(' ', '\n') + "\r\n");
        assertThat(ConfigEntry.readSecret(secret).length()).isEqualTo(spaced.length());
        assertThatThrownBy(() -> OptionText.integer("9".repeat(MILLION)))
                .hasMessageContaining("fewer digits");
        assertThat(catchThrowable(() -> GroupId.of(spaced)).getMessage().length()).isLessThan(1000);
    }

    @Test
    void threadsAndMemoryHaveUpperBounds() {
        for (String key : List.of("core-threads", "apply-threads")) {
            ConfigLoaderTest.minimal().map(Map.of(key, 4096)).load();
            assertThatThrownBy(ConfigLoaderTest.minimal().map(Map.of(key, 4097))::load)
                    .hasMessageContainingAll(key, "at most 4096");
        }
        assertThatThrownBy(ConfigLoaderTest.minimal().map(Map.of("memory-bytes", "17TiB"))::load)
                .hasMessageContaining("at most 16 TiB");
    }
}
