package dev.lockstep.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots of a state that consists of files. */
class FileSnapshotTest {
    @TempDir Path temporary;

    private Path checkpoint() throws IOException {
        Path directory = Files.createDirectories(temporary.resolve("checkpoint"));
        Files.createDirectories(directory.resolve("tables/old"));
        Random random = new Random(5);
        for (String name : new String[] {"CURRENT", "tables/1.sst", "tables/old/0.sst", "empty"}) {
            byte[] bytes = new byte[name.equals("empty") ? 0 : random.nextInt(200_000)];
            random.nextBytes(bytes);
            Files.write(directory.resolve(name), bytes);
        }
        return directory;
    }

    private static byte[] write(FileSnapshot snapshot) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        snapshot.writeTo(out);
        return bytes.toByteArray();
    }

    private static void restore(byte[] bytes, Path directory) throws IOException {
        FileSnapshot.restore(new DataInputStream(new ByteArrayInputStream(bytes)), directory);
    }

    private static Map<String, String> contents(Path directory) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                contents.put(
                        directory.relativize(file).toString(),
                        Arrays.toString(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    @Test
    void filesRoundTrip() throws IOException {
        Path from = checkpoint();
        Path to = temporary.resolve("a/b/restored");
        restore(write(FileSnapshot.of(from)), to);
        assertThat(contents(to)).hasSize(4).isEqualTo(contents(from));
    }

    @Test
    void onlyAnOwnedDirectoryIsDeletedOnClose() throws IOException {
        Path directory = checkpoint();
        FileSnapshot.of(directory).close();
        assertThat(directory).exists();
        FileSnapshot own = FileSnapshot.ofOwn(directory);
        assertThat(write(own)).isNotEmpty();
        own.close();
        own.close();
        assertThat(directory).doesNotExist();
        assertThat(temporary).exists();
    }

    @Test
    void otherFilesAreNotMixedWithThoseOfASnapshot() throws IOException {
        Path from = checkpoint();
        byte[] bytes = write(FileSnapshot.of(from));
        Map<String, String> before = contents(from);
        assertThatThrownBy(() -> restore(bytes, from)).hasMessageContaining("is not empty");
        assertThat(contents(from)).isEqualTo(before);
    }

    @Test
    void truncatedOrCorruptSnapshotLeavesNoFiles() throws IOException {
        byte[] bytes = write(FileSnapshot.of(checkpoint()));
        Path to = temporary.resolve("restored");
        Random random = new Random(1);
        for (int i = 0; i < 50; i++) {
            byte[] cut = Arrays.copyOf(bytes, random.nextInt(bytes.length));
            assertThatThrownBy(() -> restore(cut, to)).isInstanceOf(IOException.class);
            assertThat(to).doesNotExist();
        }
        byte[] changed = bytes.clone();
        changed[bytes.length / 2] ^= 1;
        assertThatThrownBy(() -> restore(changed, to))
                .hasMessageContaining("does not match its checksum");
        assertThat(to).doesNotExist();
    }

    /** One file without content. */
    private static byte[] file(String name, long length) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeByte(1);
        out.writeUTF(name);
        out.writeLong(length);
        out.writeInt(0);
        out.writeByte(0);
        return bytes.toByteArray();
    }

    @Test
    void fileNameCannotEscapeTheDirectory() throws IOException {
        for (String name : new String[] {"../evil", "a/../../evil", "/evil", "", "a/.."}) {
            byte[] bytes = file(name, 0);
            Path to = temporary.resolve("inner/restored");
            assertThatThrownBy(() -> restore(bytes, to))
                    .as(name)
                    .hasMessageContaining("is not a path inside");
            assertThat(temporary.resolve("inner/evil")).doesNotExist();
            assertThat(temporary.resolve("evil")).doesNotExist();
        }
    }

    @Test
    void invalidNameAndNegativeLengthAreRejected() throws IOException {
        Path to = Files.createDirectories(temporary.resolve("restored"));
        assertThatThrownBy(() -> restore(file("a\0b", 0), to))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("file name that is invalid");
        assertThatThrownBy(() -> restore(file("a", -1), to))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("negative length: -1");
        assertThat(to).as("it was there before").isEmptyDirectory();
        restore(file("a", 0), to);
        assertThat(to.resolve("a")).isEmptyFile();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void linkIsRefusedSinceItsTargetMayBeAnywhere() throws IOException {
        Path directory = checkpoint();
        Files.createSymbolicLink(directory.resolve("link"), directory.resolve("CURRENT"));
        assertThatThrownBy(() -> write(FileSnapshot.of(directory)))
                .hasMessageContaining("link is not a regular file");
    }

    private Path link(String name, Path target) throws IOException {
        return Files.createSymbolicLink(temporary.resolve(name), target);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void linkedDirectoriesAreFollowed() throws IOException {
        Path from = checkpoint();
        Path to = Files.createDirectories(temporary.resolve("volume/to"));
        Path link = link("to", to);
        byte[] bytes = write(FileSnapshot.of(link("from", from)));
        restore(bytes, link);
        assertThat(contents(to)).hasSize(4).isEqualTo(contents(from));
        assertThatThrownBy(() -> restore(bytes, link)).hasMessageContaining("is not empty");
        restore(bytes, link.resolve("../data"));
        assertThat(contents(to.resolveSibling("data"))).isEqualTo(contents(from));
        assertThat(write(FileSnapshot.of(link.resolve("../data")))).isEqualTo(bytes);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void retargetedLinkChangesNeitherWhatIsWrittenNorWhatIsDeleted() throws IOException {
        Path from = checkpoint();
        Path link = link("current", from.getParent());
        FileSnapshot snapshot = FileSnapshot.ofOwn(link.resolve(from.getFileName()));
        Files.delete(link);
        Path next = temporary.resolve("next");
        Path namesake = Files.createDirectories(next.resolve(from.getFileName()));
        link("current", next);
        assertThat(write(snapshot)).isEqualTo(write(FileSnapshot.of(from)));
        snapshot.close();
        assertThat(from).doesNotExist();
        assertThat(namesake).isDirectory();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void targetOfALinkIsNotTakenOver() throws IOException {
        Path live = checkpoint();
        Path link = link("current", live);
        assertThatThrownBy(() -> FileSnapshot.ofOwn(link).close())
                .hasMessageContaining("FileSnapshot.of");
        assertThat(contents(live)).hasSize(4);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void danglingLinksAndPlainFilesAreRefused() throws IOException {
        Path link = link("link", temporary.resolve("unmounted"));
        assertThatThrownBy(() -> write(FileSnapshot.of(link))).hasMessageContaining("unmounted");
        assertThatThrownBy(() -> restore(file("a", 0), link)).hasMessageContaining("unmounted");
        assertThatThrownBy(() -> write(FileSnapshot.of(checkpoint().resolve("CURRENT"))))
                .hasMessageContaining("not a directory");
    }

    @Test
    void lostAndFoundIsNeitherIncludedNorDeleted() throws IOException {
        Path volume = temporary.resolve("volume");
        Path recovered =
                Files.createFile(
                        Files.createDirectories(volume.resolve("lost+found")).resolve("#1"));
        assertThatThrownBy(() -> restore(file("a", -1), volume))
                .hasMessageContaining("negative length: -1");
        restore(file("a", 0), volume);
        FileSnapshot snapshot = FileSnapshot.ofOwn(volume);
        assertThat(write(snapshot)).isEqualTo(file("a", 0));
        snapshot.close();
        assertThat(volume.resolve("a")).doesNotExist();
        assertThat(recovered).exists();
    }
}
