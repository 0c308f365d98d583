package dev.lockstep.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.Fsyncs;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "directories cannot be synced")
@Isolated
class FileSnapshotDurabilityTest {
    @Test
    void restoreSyncsEveryFileAndEveryNewName(@TempDir Path temporary) throws Throwable {
        Path root = temporary.toRealPath();
        Path state = root.resolve("state");
        Files.writeString(Files.createDirectories(state.resolve("a/b")).resolve("rows"), "1");
        Files.writeString(state.resolve("index"), "2");
        var bytes = new ByteArrayOutputStream();
        FileSnapshot.of(state).writeTo(new DataOutputStream(bytes));
        var in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()));

        List<String> steps =
                Fsyncs.during(root, () -> FileSnapshot.restore(in, root.resolve("new/copy")));

        assertThat(steps)
                .contains("sync .", "sync new")
                .containsSubsequence(
                        "write new/copy/a/b/rows",
                        "sync new/copy/a/b/rows",
                        "sync new/copy/a/b",
                        "sync new/copy/a")
                .containsSubsequence("write new/copy/index", "sync new/copy/index")
                .endsWith("sync new/copy");
    }
}
