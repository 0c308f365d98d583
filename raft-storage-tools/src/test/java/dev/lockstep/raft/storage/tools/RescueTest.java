package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.storage.FileStorage;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** No host is kept from the old directory before one can start from the copy. */
class RescueTest {
    @TempDir Path root;

    private Path old;
    private Path copy;

    @BeforeEach
    void makeADirectory() throws IOException {
        old = root.resolve("old");
        copy = root.resolve("copy");
        start(old);
    }

    private static void start(Path directory) throws IOException {
        FileStorage.in(directory)
                .withSegmentBytes(64 << 10)
                .open(new ClusterId("c"), NodeId.of("n1"))
                .close();
    }

    private void rescue(RescueCommand.Opener opener) throws IOException {
        Terminal terminal =
                new Terminal(
                        new BufferedReader(new StringReader("")),
                        new PrintWriter(new StringWriter()));
        try (DataDirectory directory = DataDirectory.exclusive(old)) {
            new RescueCommand(terminal, copy, opener).run(directory, true);
        }
    }

    /** A file of the old directory that is all there. */
    private static RescueCommand.Source whole(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        return new RescueCommand.Source() {
            @Override
            public int read(ByteBuffer into, long position) {
                int count = Math.min(into.remaining(), bytes.limit() - (int) position);
                into.put(bytes.slice((int) position, count));
                return count;
            }

            @Override
            public void close() {}
        };
    }

    @Test
    void sourceIsRetiredOnlyAfterTheCopyIsDurable() throws IOException {
        Path inTheWay = root.resolve("copy.unfinished").resolve(AuditRecord.FILE);
        assertThatThrownBy(
                        () ->
                                rescue(
                                        file -> {
                                            Files.createDirectories(inTheWay);
                                            return whole(file);
                                        }))
                .isInstanceOf(IOException.class);
        start(old);
        assertThat(copy).doesNotExist();
    }

    @Test
    void unreadableIdentityAbortsWithoutRetiringTheSource() throws IOException {
        assertThatThrownBy(
                        () ->
                                rescue(
                                        file -> {
                                            RescueCommand.Source whole = whole(file);
                                            return NewDirectory.isIdentity(file)
                                                    ? new Unread(whole)
                                                    : whole;
                                        }))
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("identity");
        start(old);
        assertThat(copy).doesNotExist();
    }

    private record Unread(RescueCommand.Source file) implements RescueCommand.Source {
        @Override
        public int read(ByteBuffer into, long position) throws IOException {
            throw new IOException("Input/output error");
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    @Test
    void directoryWithACorruptIdentityIsNotCopied() throws IOException {
        Tool.flip(old.resolve("identity"), 40);
        Tool.Result refused = Tool.run("rescue", old, "--into", copy, "--yes");
        assertThat(refused.exit()).as(refused.toString()).isEqualTo(StorageCommand.REFUSED);
        assertThat(refused.err()).contains("identity");
        assertThat(old.resolve("identity")).exists();
        assertThat(root).isDirectoryNotContaining("glob:**/copy*");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void copiesIntoAnEmptyVolumeNamedThroughALink() throws IOException {
        Path lostAndFound = Files.createDirectories(root.resolve("volume/lost+found"));
        copy = Files.createSymbolicLink(root.resolve("link"), lostAndFound).resolve("..");
        rescue(RescueTest::whole);
        assertThat(root.resolve("volume/identity"))
                .hasSameBinaryContentAs(old.resolve(NewDirectory.RETIRED));
        start(copy);
    }

    @Test
    void hostStartedInTheTargetMeanwhileIsNotOverwritten() throws IOException {
        Files.createDirectory(copy);
        assertThatThrownBy(
                        () ->
                                rescue(
                                        file -> {
                                            assertThatThrownBy(() -> start(copy))
                                                    .hasMessageContaining("unfinished");
                                            // A host of release 0.3 is not refused.
                                            Files.writeString(copy.resolve("identity"), "other");
                                            return whole(file);
                                        }))
                .hasMessageContaining("while this command ran");
        assertThat(copy.resolve("identity")).hasContent("other");
    }
}
