package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupManifest.Fingerprint;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;

/**
 * Records the files that a backup set has gained since its manifest was written, at a cost per file
 * that does not depend on the number of groups. The format is specified in {@code
 * docs/internals/disk-format.md}. The caller excludes other writers.
 */
public final class BackupJournal {
    /** The name of the journal in the set's directory. */
    public static final String FILE = "backup-set.journal";

    private final Path directory;
    private boolean nameDurable;

    /** Starts the journal that follows a newly written manifest. */
    public BackupJournal(Path directory) {
        this.directory = directory;
    }

    /** Records a group's file durably. */
    public void append(GroupId group, Fingerprint file) throws IOException {
        String body = group + " " + file.encode() + " ";
        // The leading line feed ends whatever a failed write has left.
        ByteBuffer bytes =
                StandardCharsets.UTF_8.encode("\n" + body + BackupManifest.checksumLine(body));
        try (FileChannel channel =
                PrivateFiles.open(
                        directory.resolve(FILE),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND,
                        LinkOption.NOFOLLOW_LINKS)) {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        if (!nameDurable) {
            Directories.sync(directory);
            nameDurable = true;
        }
    }

    /** Returns the last intact record of each group. A file without one is not part of the set. */
    static Map<GroupId, Fingerprint> read(Path directory) throws IOException {
        String text;
        try {
            text = Files.readString(directory.resolve(FILE), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            return Map.of();
        }
        Map<GroupId, Fingerprint> files = new HashMap<>();
        for (String line : text.lines().toList()) {
            String body = line.substring(0, Math.max(0, line.lastIndexOf("checksum ")));
            String[] words = body.strip().split(" ", -1);
            if (words.length == 4
                    && (line + "\n").equals(body + BackupManifest.checksumLine(body))) {
                files.put(GroupId.of(words[0]), Fingerprint.decode(words));
            }
        }
        return files;
    }

    static void delete(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FILE));
    }
}
