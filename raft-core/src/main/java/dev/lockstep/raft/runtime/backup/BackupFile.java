package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.runtime.files.PortableNames;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Creates a backup file: writes it under a temporary name, syncs, verifies and then names it. */
public final class BackupFile {
    private static final Pattern UNFINISHED =
            Pattern.compile("(.+)\\.backup\\.[0-9a-f]{8}\\.unfinished");

    private BackupFile() {}

    /** Writes the file's bytes. */
    @FunctionalInterface
    public interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /** Runs after the content is verified and before it gets its name. */
    @FunctionalInterface
    public interface Approval {
        void approve(BackupReader verified) throws IOException;
    }

    /** A verified backup's header and uncompressed size. */
    public record Saved(BackupHeader header, long bytes) {}

    /** Creates the file. Never replaces one, even if it appears in the meantime. */
    public static Saved create(Path file, Content content) throws IOException {
        return create(file, content, verified -> {});
    }

    /** Creates the file, unless the approval throws. */
    public static Saved create(Path file, Content content, Approval approval) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw exists(file);
        }
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        if (!Files.isDirectory(directory)) {
            throw new IOException(
                    directory + " is not a directory. Nothing was written. Create it first.");
        }
        // Unique, so that concurrent backups cannot name each other's partial files.
        String unique = UUID.randomUUID().toString().substring(0, 8);
        Path temporary = file.resolveSibling(file.getFileName() + "." + unique + ".unfinished");
        FileChannel channel =
                PrivateFiles.open(
                        temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        BackupReader verified;
        try {
            try (channel) {
                OutputStream out =
                        new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 18);
                content.writeTo(out);
                out.flush();
                channel.force(true);
            }
            verified = BackupReader.open(temporary);
            approval.approve(verified);
            publish(temporary, file);
        } finally {
            BusyFiles.deleteIfExists(temporary);
        }
        Directories.sync(directory);
        return new Saved(verified.header(), verified.bytes());
    }

    /** Deletes a killed writer's temporary files of a set's groups. The caller excludes writers. */
    public static void deleteUnfinished(Path directory, Set<GroupId> groups) throws IOException {
        Set<String> names =
                groups.stream()
                        .map(GroupId::name)
                        .flatMap(name -> Stream.of(name, PortableNames.escape(name)))
                        .collect(Collectors.toSet());
        for (Path file : Directories.list(directory)) {
            Matcher name = UNFINISHED.matcher(String.valueOf(file.getFileName()));
            if (name.matches() && names.contains(name.group(1))) {
                Files.deleteIfExists(file);
            }
        }
    }

    /** Uses a hard link, which unlike a rename fails atomically if the name is taken. */
    private static void publish(Path temporary, Path file) throws IOException {
        try {
            Files.createLink(file, temporary);
        } catch (UnsupportedOperationException | FileSystemException e) {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                throw exists(file);
            }
            Files.move(temporary, file); // the file system has no hard links
        }
    }

    private static FileAlreadyExistsException exists(Path file) {
        return new FileAlreadyExistsException(
                file.toString(),
                null,
                "the file already exists. Nothing was written. Choose a new file name.");
    }
}
