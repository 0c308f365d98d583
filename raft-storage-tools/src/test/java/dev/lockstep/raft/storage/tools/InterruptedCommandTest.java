package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A host refuses what a killed command leaves, and the command can be repeated or discarded. */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "locked files cannot be copied")
class InterruptedCommandTest {
    private static final String RESTORE =
            "restore @backup --into @new --cluster new --node n1 --voters n1";
    private static final String RESCUE = "rescue @old --into @new";

    @TempDir static Path template;
    @TempDir Path root;
    private int copies;

    @BeforeAll
    static void createSource(@TempDir Path others) throws Exception {
        try (Cluster old = new Cluster("old", "sum")) {
            old.start("n1", template.resolve("old"))
                    .start("n2", others.resolve("n2"))
                    .start("n3", others.resolve("n3"));
            old.add("n1", 55);
            assertThat(old.sum("n1")).isEqualTo(55);
            old.group("n1").snapshot().get(30, TimeUnit.SECONDS);
            old.add("n1", 1);
            assertThat(old.sum("n1")).isEqualTo(56);
        }
        Tool.Result exported =
                Tool.run(
                        "export",
                        template.resolve("old"),
                        "--group",
                        "sum",
                        "--to",
                        template.resolve("backup"));
        assertThat(exported.exit()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        RESTORE + ", new, true",
        "recover @old --into @new --cluster new --index-floor 100, new, false",
        "restore-group @old --into @new --group sum --from @backup --replace, old, false",
        "cut @old --into @new --group sum --after LAST, old, false",
        RESCUE + ", old, true"
    })
    void commandKilledAtAnyStepIsRefusedThenFinishedOrDiscarded(
            String text, String cluster, boolean mountPoint) throws IOException {
        Path work = copy(template);
        if (mountPoint) {
            Files.createDirectories(work.resolve("new/lost+found"));
        }
        String command = text.replace("LAST", String.valueOf(lastIndex(work) - 1));
        List<Path> states = statesDuring(work, command);
        assertThat(states).hasSizeGreaterThan(5);
        for (Path state : states) {
            if (!isUnfinished(state)) {
                if (Files.exists(state.resolve("new/identity"))) {
                    assertFinished(state, command, cluster);
                } else {
                    assertUndone(state);
                }
                continue;
            }
            assertRefused(state.resolve("new"), cluster, "lockstep storage discard");
            boolean complete = Files.exists(state.resolve("new/identity"));
            Path discarded = copy(state);
            succeed(discarded, "discard @new --source @old");
            if (complete) {
                assertFinished(discarded, command, cluster);
            } else {
                assertUndone(discarded);
            }
            succeed(state, command);
            assertFinished(state, command, cluster);
        }
    }

    @Test
    void retryKilledAtAnyStepStillKeepsHostsOutAndCanBeRepeated() throws IOException {
        for (Path state : statesDuring(killedBeforeTheLastMove(), RESCUE)) {
            if (isUnfinished(state)) {
                succeed(state, RESCUE);
            }
            assertFinished(state, RESCUE, "old");
        }
    }

    @Test
    void sourceThatAnotherCommandRetiredStaysRetired() throws IOException {
        Path state = killedBeforeTheLastMove();
        Files.move(state.resolve("old/identity.retired"), state.resolve("old/identity"));
        succeed(state, "rescue @old --into @other");
        succeed(state, "discard @new --source @old");
        assertRefused(state.resolve("old"), "old", "was retired");
    }

    /** Release 0.3 started hosts beside a leftover. */
    @ParameterizedTest
    @CsvSource({"old.unfinished", "old/lockstep.unfinished"})
    void dataOfAHostBesideALeftoverIsKept(String name) throws IOException {
        Path work = copy(template);
        var before = Tool.files(work.resolve("old"));
        Path leftover = Files.move(copy(template.resolve("old")), work.resolve(name));
        Files.writeString(leftover.resolve("audit"), "restored");
        assertRefused(work.resolve("old"), "old", "unfinished");
        assertRefused(leftover, "old", "incomplete result");
        assertThat(Tool.run((Object[]) arguments(work, RESTORE.replace("@new", "@old"))).err())
                .contains("a host has used");
        succeed(work, "discard @old");
        assertThat(Tool.files(work.resolve("old"))).isEqualTo(before);
        assertHasState(work.resolve("old"), "old");
    }

    @Test
    void runningCommandIsNotDiscarded() throws IOException {
        Path staging = Files.move(copy(template.resolve("old")), root.resolve("new.unfinished"));
        Closeable running = StorageInspection.lock(staging, false);
        try (running) {
            assertThat(Tool.run((Object[]) arguments(root, "discard @new")).err())
                    .contains("is in use");
        }
        assertThat(staging.resolve("identity")).exists();
    }

    private Path killedBeforeTheLastMove() throws IOException {
        Path work = copy(template);
        Files.createDirectory(work.resolve("new"));
        return statesDuring(work, RESCUE).stream()
                .filter(state -> Files.exists(state.resolve("new/audit")))
                .findFirst()
                .orElseThrow();
    }

    /** Runs a command, and returns a copy of each distinct state in which a kill could leave it. */
    private List<Path> statesDuring(Path work, String command) {
        List<Path> states = new ArrayList<>();
        Set<List<String>> seen = new HashSet<>();
        ObservedFileSystem files =
                new ObservedFileSystem(
                        () -> {
                            if (seen.add(names(work))) {
                                states.add(copy(work));
                            }
                        });
        int exit =
                StorageCommand.line(new BufferedReader(Reader.nullReader()))
                        .registerConverter(Path.class, files::getPath)
                        .setOut(new PrintWriter(Writer.nullWriter()))
                        .execute(arguments(work, command));
        assertThat(exit).isZero();
        return states;
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.map(file -> file + (file.toFile().length() == 0 ? " (empty)" : ""))
                    .sorted()
                    .toList();
        }
    }

    private Path copy(Path directory) throws IOException {
        Path copy = root.resolve("copy" + copies++);
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.toList()) {
                Path target = copy.resolve(directory.relativize(file));
                if (Files.size(file) > 1 << 20) {
                    copySparsely(file, target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
        return copy;
    }

    /** Leaves holes for the zeros that fill most of a preallocated segment. */
    private static void copySparsely(Path file, Path target) throws IOException {
        byte[] zeros = new byte[64 << 10];
        byte[] chunk = new byte[zeros.length];
        try (InputStream in = Files.newInputStream(file);
                RandomAccessFile out = new RandomAccessFile(target.toFile(), "rw")) {
            long position = 0;
            for (int read = in.read(chunk); read > 0; read = in.read(chunk)) {
                if (!Arrays.equals(chunk, zeros)) {
                    out.seek(position);
                    out.write(chunk, 0, read);
                }
                position += read;
            }
            out.setLength(position);
        }
    }

    private static String[] arguments(Path work, String command) {
        return Arrays.stream((command + " --yes").split(" "))
                .map(
                        word ->
                                word.startsWith("@")
                                        ? work.resolve(word.substring(1)).toString()
                                        : word)
                .toArray(String[]::new);
    }

    private static void succeed(Path work, String command) {
        Tool.Result result = Tool.run((Object[]) arguments(work, command));
        assertThat(result.exit()).as("%s", result).isZero();
    }

    private static boolean isUnfinished(Path work) {
        return Files.exists(work.resolve("new.unfinished"))
                || Files.exists(work.resolve("new/lockstep.unfinished"));
    }

    private static void assertFinished(Path work, String command, String cluster)
            throws IOException {
        assertThat(isUnfinished(work)).isFalse();
        assertHasState(work.resolve("new"), cluster);
        assertThat(Files.exists(work.resolve("old/identity"))).isEqualTo(command.equals(RESTORE));
    }

    private static void assertUndone(Path work) throws IOException {
        assertThat(isUnfinished(work)).isFalse();
        assertHasState(work.resolve("old"), "old");
        if (Files.exists(work.resolve("new"))) {
            assertThat(Directories.list(work.resolve("new")))
                    .allMatch(file -> file.endsWith("lock") || file.endsWith("lost+found"));
        }
    }

    private static void assertRefused(Path directory, String cluster, String message) {
        boolean existed = Files.exists(directory);
        assertThatThrownBy(() -> open(directory, cluster).close()).hasMessageContaining(message);
        assertThat(Files.exists(directory)).isEqualTo(existed);
    }

    private static void assertHasState(Path directory, String cluster) throws IOException {
        try (LogStore store = open(directory, cluster)) {
            assertThat(store.replica(GroupId.of("sum")).snapshot()).isNotNull();
        }
    }

    private static long lastIndex(Path work) throws IOException {
        try (LogStore store = open(work.resolve("old"), "old")) {
            return store.replica(GroupId.of("sum")).lastIndex();
        }
    }

    private static LogStore open(Path directory, String cluster) throws IOException {
        return FileStorage.in(directory)
                .withSegmentBytes(64 << 10)
                .open(new ClusterId(cluster), NodeId.of("n1"));
    }
}
