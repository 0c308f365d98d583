package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WrongPathTest {
    @TempDir Path directory;

    @Test
    void restoreExplainsAMissingParent() {
        assertRefused(restore(directory.resolve("a.backup"), "data/n1"), "Create or mount it");
    }

    @Test
    void restoreAsksForFilesWhenGivenADirectory() {
        assertRefused(restore(directory, "n1"), directory + "/*.backup");
    }

    @Test
    void verifyAsksForADataDirectory() {
        assertRefused(Tool.run("verify", directory.resolve("a.backup")), "data directory");
    }

    private Tool.Result restore(Path source, String into) {
        return Tool.run(
                "restore",
                source,
                "--into",
                directory.resolve(into),
                "--cluster",
                "b",
                "--node",
                "n1",
                "--voters=n1");
    }

    private void assertRefused(Tool.Result result, String advice) {
        assertThat(result.exit()).isEqualTo(3);
        assertThat(result.err()).contains(advice);
        assertThat(directory).isEmptyDirectory();
    }
}
