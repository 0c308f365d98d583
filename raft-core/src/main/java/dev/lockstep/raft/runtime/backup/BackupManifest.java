package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.runtime.files.PortableNames;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Lists the groups of a backup set and identifies their files. The text format is specified in
 * {@code docs/internals/disk-format.md}.
 *
 * @param groups every group that belongs to the set
 * @param saved the fingerprints of the groups that have been saved
 * @param warnings the reasons why the cluster may have had other groups
 * @param complete whether a run has ended with every group saved
 */
public record BackupManifest(
        ClusterId cluster,
        NavigableSet<GroupId> groups,
        Map<GroupId, Fingerprint> saved,
        List<String> warnings,
        boolean complete) {
    /** The name of the manifest in the set's directory. */
    public static final String FILE = "backup-set.manifest";

    /** The ending of a backup's name in a set. */
    public static final String SUFFIX = ".backup";

    private static final String SIGNATURE = "lockstep-backup-set ";
    private static final String VERSION = "1";
    private static final String ELSEWHERE = " is not in this set: it is on ";
    private static final int MAX_BYTES = 256 << 20;
    private static final HexFormat HEX = HexFormat.of();

    /** Identifies a backup by its uncompressed content. */
    public record Fingerprint(long createdMillis, long bytes, int checksum) {
        public static Fingerprint of(BackupReader backup) {
            return new Fingerprint(
                    backup.header().createdMillis(), backup.bytes(), backup.checksum());
        }

        String encode() {
            return createdMillis + " " + bytes + " " + HEX.toHexDigits(checksum);
        }

        /** Parses the three words after a group's name. */
        static Fingerprint decode(String[] words) {
            return new Fingerprint(
                    Long.parseLong(words[1]),
                    Long.parseLong(words[2]),
                    HexFormat.fromHexDigits(words[3]));
        }
    }

    /**
     * Returns the warning that names a group of other hosts. Stored manifests have no other record
     * of it.
     */
    public static String lacksWarning(GroupId group, List<NodeId> hosts) {
        return "group "
                + group
                + ELSEWHERE
                + hosts.stream().map(NodeId::value).collect(Collectors.joining(", "));
    }

    /** Returns whether a warning is a {@link #lacksWarning}. */
    public static boolean isLacksWarning(String warning) {
        return warning.startsWith("group ") && warning.contains(ELSEWHERE);
    }

    /** Returns whether a directory has a manifest, valid or not. */
    public static boolean existsIn(Path directory) {
        return Files.exists(directory.resolve(FILE), LinkOption.NOFOLLOW_LINKS);
    }

    /** Returns the path at which a set has saved a group. */
    public static Path fileOf(Path directory, GroupId group) {
        return PortableNames.resolve(directory, group.name(), SUFFIX, false);
    }

    /** Returns the files in a directory that are named like backups. */
    public static List<Path> backupsIn(Path directory) throws IOException {
        return Directories.list(directory).stream()
                .filter(file -> file.toString().endsWith(SUFFIX))
                .toList();
    }

    /** Returns whether a backup is one that this manifest records. */
    public boolean lists(BackupReader backup) {
        return Fingerprint.of(backup).equals(saved.get(backup.header().group()));
    }

    /** Returns the reasons why the backups are not exactly this set, complete. */
    public List<String> problems(Collection<BackupReader> backups) {
        List<String> problems = new ArrayList<>();
        Set<GroupId> present = new HashSet<>();
        for (BackupReader backup : backups) {
            present.add(backup.header().group());
            if (!lists(backup)) {
                problems.add(backup.file() + " is not a file of this set");
            }
        }
        List<String> unsaved = new ArrayList<>();
        List<String> absent = new ArrayList<>();
        for (GroupId group : groups) {
            if (!saved.containsKey(group)) {
                unsaved.add(group.name());
            } else if (!present.contains(group)) {
                absent.add(group.name());
            }
        }
        if (!unsaved.isEmpty()) {
            problems.add("no backup was saved of " + String.join(", ", unsaved));
        } else if (!complete) {
            problems.add("the run that wrote it did not complete it");
        }
        if (!absent.isEmpty()) {
            problems.add("the backup of " + String.join(", ", absent) + " is missing or left out");
        }
        return problems;
    }

    /**
     * Replaces the directory's manifest atomically and durably, and then deletes its journal. The
     * caller excludes others.
     */
    public void writeTo(Path directory) throws IOException {
        Path temporary = directory.resolve(FILE + ".unfinished");
        Files.deleteIfExists(temporary);
        try (FileChannel channel =
                PrivateFiles.open(
                        temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(encode());
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        BusyFiles.rename(temporary, directory.resolve(FILE));
        Directories.sync(directory);
        BackupJournal.delete(directory);
    }

    /**
     * Reads a directory's manifest and, if it is incomplete, adds the files in its journal.
     *
     * @throws IOException if it is missing, corrupt or of a later version
     */
    public static BackupManifest readFrom(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new IllegalArgumentException("it is too large");
            }
            BackupManifest manifest =
                    decode(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            if (!manifest.complete) {
                manifest.saved.putAll(BackupJournal.read(directory));
                manifest.saved.keySet().retainAll(manifest.groups);
            }
            return manifest;
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " is not a valid manifest: " + e.getMessage(), e);
        }
    }

    private String encode() {
        StringBuilder text = new StringBuilder(SIGNATURE + VERSION + "\n");
        text.append("cluster ").append(cluster).append('\n');
        text.append("state ").append(complete ? "complete" : "incomplete").append('\n');
        for (GroupId group : groups) {
            text.append("group ").append(group);
            Fingerprint file = saved.get(group);
            if (file != null) {
                text.append(' ').append(file.encode());
            }
            text.append('\n');
        }
        for (String warning : warnings) {
            text.append("warning ").append(warning.replaceAll("[^ -~]", "?")).append('\n');
        }
        return text + checksumLine(text.toString());
    }

    private static BackupManifest decode(String text) {
        String body = text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
        if (!text.equals(body + checksumLine(body))) {
            throw new IllegalArgumentException("checksum mismatch; it is truncated or corrupt");
        }
        List<String> lines = body.lines().toList();
        String version = field(lines, 0, SIGNATURE);
        if (!version.equals(VERSION)) {
            throw new IllegalArgumentException(
                    "it has format version " + version + ", which needs a later Lockstep");
        }
        ClusterId cluster = new ClusterId(field(lines, 1, "cluster "));
        boolean complete = field(lines, 2, "state ").equals("complete");
        NavigableSet<GroupId> groups = new TreeSet<>();
        Map<GroupId, Fingerprint> saved = new TreeMap<>();
        List<String> warnings = new ArrayList<>();
        for (int i = 3; i < lines.size(); i++) {
            if (lines.get(i).startsWith("warning ")) {
                warnings.add(field(lines, i, "warning "));
                continue;
            }
            String[] words = field(lines, i, "group ").split(" ", -1);
            GroupId group = GroupId.of(words[0]);
            if (!groups.add(group) || (words.length != 1 && words.length != 4)) {
                throw new IllegalArgumentException("line " + (i + 1) + " is malformed");
            }
            if (words.length == 4) {
                saved.put(group, Fingerprint.decode(words));
            }
        }
        return new BackupManifest(cluster, groups, saved, warnings, complete);
    }

    private static String field(List<String> lines, int index, String prefix) {
        if (index >= lines.size() || !lines.get(index).startsWith(prefix)) {
            throw new IllegalArgumentException(
                    "line " + (index + 1) + " does not start with '" + prefix + "'");
        }
        return lines.get(index).substring(prefix.length());
    }

    static String checksumLine(String body) {
        CRC32C crc = new CRC32C();
        crc.update(body.getBytes(StandardCharsets.UTF_8));
        return "checksum " + HEX.toHexDigits((int) crc.getValue()) + "\n";
    }
}
