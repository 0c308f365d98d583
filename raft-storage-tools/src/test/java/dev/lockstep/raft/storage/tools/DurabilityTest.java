package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.Fsyncs;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a power loss cannot undo what a command has reported as done. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "directories cannot be synced")
class DurabilityTest {
    private Path root;
    private Path old;
    private Path target;

    @BeforeEach
    void createSource(@TempDir Path directory) throws IOException {
        root = directory.toRealPath();
        old = root.resolve("old");
        target = root.resolve("new");
        open(old).close();
    }

    private static LogStore open(Path directory) throws IOException {
        return FileStorage.in(directory)
                .withSegmentBytes(64 << 10)
                .open(new ClusterId("c"), NodeId.of("n1"));
    }

    @Test
    void copyIsDurableBeforeItsSourceIsRetired() throws Throwable {
        List<String> steps = run("rescue", old, "--into", target, "--yes");

        assertEveryWriteIsSynced(steps);
        assertThat(steps)
                .contains("write new.unfinished/identity")
                .endsWith(
                        "sync new.unfinished/audit",
                        "sync new.unfinished",
                        "sync .",
                        "write old/audit",
                        "sync old/audit",
                        "sync old",
                        "sync .");
    }

    /** The recording cannot show renames, so this counts one sync for each, and a last one. */
    @Test
    void everyMoveIntoAnExistingDirectoryIsSynced() throws Throwable {
        Files.createDirectory(target);
        List<String> steps = run("rescue", old, "--into", target, "--yes");

        long moved = Tool.files(target).keySet().stream().filter(f -> !f.contains("lock")).count();
        assertThat(steps.subList(steps.lastIndexOf("sync old") + 1, steps.size()))
                .containsOnly("sync new")
                .hasSize((int) moved + 1);
    }

    /** A store need not sync when it closes, and a copy may end with any of these writes. */
    @Test
    void everyAppendOfACopiedReplicaIsSynced() throws IOException {
        Path file = root.resolve("backup");
        try (InputStream in = getClass().getResourceAsStream("backup-v1.hex")) {
            String hex = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
            Files.write(file, HexFormat.of().parseHex(hex.replaceAll("\\s", "")));
        }
        BackupReader backup = BackupReader.open(file);
        GroupId group = backup.header().group();
        List<String> calls = new ArrayList<>();

        try (LogStore store = open(target)) {
            var unused = store.replica(group);
            new ReplicaCopier(recording(store, calls), group)
                    .copyUnchanged(null, new HardState(4, null), backup);
        }

        // The term, the snapshot and the entries.
        calls.retainAll(List.of("append", "sync"));
        assertThat(String.join(" ", calls)).matches("append sync( append sync){2,}");
    }

    private static LogStore recording(LogStore store, List<String> calls) {
        return (LogStore)
                Proxy.newProxyInstance(
                        LogStore.class.getClassLoader(),
                        new Class<?>[] {LogStore.class},
                        (self, method, arguments) -> {
                            calls.add(method.getName());
                            return method.invoke(store, arguments);
                        });
    }

    private List<String> run(Object... arguments) throws Throwable {
        return Fsyncs.during(
                root,
                () -> {
                    Tool.Result result = Tool.run(arguments);
                    assertThat(result.exit()).as(result.err()).isZero();
                });
    }

    private static void assertEveryWriteIsSynced(List<String> steps) {
        for (String step : steps) {
            if (step.startsWith("write ")) {
                assertThat(steps.subList(steps.lastIndexOf(step), steps.size()))
                        .contains(step.replaceFirst("write", "sync"));
            }
        }
    }
}
