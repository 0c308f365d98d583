package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigEntryTest {
    @TempDir private Path directory;

    private Path write(String text, String charset) throws IOException {
        return Files.write(directory.resolve("file"), text.getBytes(Charset.forName(charset)));
    }

    @Test
    void byteOrderMarkAndLineEndAreNotPartOfASecret() throws IOException {
        assertThat(ConfigEntry.readSecret(write("\ufeffs\u00e9cret \r\n", "UTF-8")))
                .isEqualTo("s\u00e9cret ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ISO-8859-1", "UTF-16LE", "UTF-16", "X-UTF-16LE-BOM", "X-UTF-32LE-BOM"})
    void secretInAnotherEncodingIsRefused(String charset) throws IOException {
        Path file = write(charset.startsWith("ISO") ? "s\u00e9cret" : "secret", charset);
        assertThatIOException()
                .isThrownBy(() -> ConfigEntry.readSecret(file))
                .withMessageContainingAll(file.toString(), "save it as UTF-8");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"a\"", "\u201ca\u201d", "$ecret", "a # note"})
    void doubtfulSecretIsDetectedButUnchanged(String secret) {
        assertThat(ForeignSyntax.inSecret(secret)).isPresent();
        assertThat(new ConfigEntry("key", secret, "test").secret()).isEqualTo(secret);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "${TOKEN}",
                "${token:-}",
                "$(cat token)",
                "$TOKEN",
                "%TOKEN%",
                "{{ .token }}",
                "\"${TOKEN}\""
            })
    void variableIsNoSecret(String text) throws IOException {
        Path file = write(text + "\n", "UTF-8");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ConfigEntry("key", text, "test").secret())
                .withMessageContaining("nothing has expanded");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ConfigEntry.readSecret(file))
                .withMessageContaining(file.toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"$2a$10$N9qo8uLOickgx2ZMRZoMye", "$K7pQ2x", "a${b}c", "$(9fK!", "%3D%2F"})
    void generatedSecretMayHaveTheSymbolsOfAVariable(String secret) {
        assertThat(new ConfigEntry("key", secret, "test").secret()).isEqualTo(secret);
    }

    @Test
    void doubtfulLinesAreReportedAndReadAsPropertiesDoes() throws IOException {
        List<String> doubts = new ArrayList<>();
        Path file = write("a=hunter1\na=hunter\\2\nb\n", "UTF-8");
        assertThat(ConfigEntry.read(file, doubts::add))
                .containsExactly(
                        new ConfigEntry("a", "hunter2", file + ", line 2"),
                        new ConfigEntry("b", "", file + ", line 3"));
        assertThat(doubts).hasSize(3).noneMatch(message -> message.contains("hunter"));
    }
}
