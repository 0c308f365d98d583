package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LiteralArgumentsTest {
    @Test
    void wordWithAnAtSignNamesNoFileOfArguments(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("flags"), "--version");
        assertThat(Tool.run("@" + file).exit()).isEqualTo(2);
    }

    @Test
    void emptyPathIsNotTheWorkingDirectory() {
        assertThat(Tool.run("drop-group", "", "--group", "g", "--yes").toString())
                .contains("the path is empty");
    }
}
