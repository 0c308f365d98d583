package dev.lockstep.raft.runtime.secret;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.runtime.LoggedLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class GeneratedSecretsTest {
    @TempDir Path directory;

    private static String hash(int number) {
        return "%064x".formatted(number);
    }

    @Test
    void oldestAreEvictedExceptTheFirstOfThisProcess() throws IOException {
        Path file = Files.writeString(directory.resolve("history"), hash(0) + "\n");
        GeneratedSecrets secrets = new GeneratedSecrets(file);
        int last = GeneratedSecrets.MAX_VALUES + 1;
        IntStream.rangeClosed(1, last).forEach(number -> secrets.add(hash(number)));
        secrets.add(hash(4));
        assertThat(secrets.hashes())
                .hasSize(GeneratedSecrets.MAX_VALUES)
                .startsWith(hash(1), hash(3), hash(5))
                .endsWith(hash(last), hash(4));
    }

    @Test
    void damagedLinesAndALeftoverTemporaryFileAreIgnored() throws IOException {
        Path file =
                Files.writeString(directory.resolve("history"), "\u00e9\0\n\n" + hash(1) + "\nab");
        Files.writeString(directory.resolve("history.tmp"), "left over");
        GeneratedSecrets secrets = new GeneratedSecrets(file);
        secrets.add(hash(2));
        secrets.save();
        assertThat(Files.readAllLines(file)).containsExactly(hash(1), hash(2));

        Files.delete(file);
        secrets.save();
        assertThat(directory).as("nothing is written without a change").isEmptyDirectory();
    }

    @Test
    void failedWriteWarnsOnceAndIsRetried() throws IOException {
        Path file = directory.resolve("absent/history");
        try (LoggedLines log = new LoggedLines(GeneratedSecrets.class)) {
            GeneratedSecrets secrets = new GeneratedSecrets(file);
            secrets.clear();
            secrets.save();
            assertThat(log.warnings()).isEmpty();
            secrets.add(hash(1));
            secrets.save();
            secrets.save();
            assertThat(log.warnings()).singleElement().asString().contains("Cannot update");

            Files.createDirectory(file.getParent());
            secrets.save();
            assertThat(new GeneratedSecrets(file).hashes()).containsExactly(hash(1));
        }
    }

    @Test
    void unreadableFileOnlyWarns() {
        try (LoggedLines log = new LoggedLines(GeneratedSecrets.class)) {
            assertThat(new GeneratedSecrets(directory).hashes()).isEmpty();
            assertThat(log.warnings()).singleElement().asString().contains("Cannot read");
        }
    }
}
