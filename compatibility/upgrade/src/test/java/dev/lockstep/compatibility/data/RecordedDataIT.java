package dev.lockstep.compatibility.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the directories and restores the backups that the releases wrote, and requires the answers
 * that those releases gave. {@code recorded/README.md} describes the files.
 */
@Isolated // replaces standard input and ShedLock's clock
class RecordedDataIT {
    private static final Path RECORDED = Path.of("recorded");
    private static final String HOSTS = "hosts";
    private static final String HOSTS_ONLY = "hosts: ";
    private static final String ANSWER = " => ";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    /** Returns every part of every recording. An archive or a transcript alone fails. */
    static List<Arguments> parts() throws IOException {
        List<Arguments> parts = new ArrayList<>();
        for (String name :
                list(RECORDED).stream()
                        .map(file -> file.replaceAll("\\.(zip|txt)$", ""))
                        .distinct()
                        .toList()) {
            if (!name.equals("README.md")) {
                try (FileSystem zip = FileSystems.newFileSystem(RECORDED.resolve(name + ".zip"))) {
                    List<String> contents = list(zip.getPath("/"));
                    assertThat(contents).as(name).contains(HOSTS);
                    contents.forEach(part -> parts.add(Arguments.of(name, part)));
                }
            }
        }
        return parts;
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("parts")
    void opensWhole(String name, String part) throws Exception {
        try (FileSystem zip = FileSystems.newFileSystem(RECORDED.resolve(name + ".zip"));
                Stream<Path> files = Files.walk(zip.getPath(part))) {
            for (Path file : files.toList()) {
                Files.copy(file, directory.resolve(file.toString()));
            }
        }
        List<String> lines = Files.readAllLines(RECORDED.resolve(name + ".txt"));
        assertThat(lines).anyMatch(line -> line.contains(ANSWER));
        String cluster = lines.get(0).substring("cluster ".length());
        if (!part.equals(HOSTS)) {
            cluster = "restored";
            restore(directory.resolve(part), cluster, name.endsWith("-bank"));
        }
        try (Deployment deployment = deploy(name, directory.resolve(HOSTS), cluster)) {
            for (int i = 1; i < lines.size(); i++) {
                String line = lines.get(i);
                if (line.startsWith(HOSTS_ONLY)) {
                    line = part.equals(HOSTS) ? line.substring(HOSTS_ONLY.length()) : "";
                }
                String[] step = line.split(ANSWER, 2);
                if (!step[0].isEmpty() && !step[0].startsWith("#")) {
                    assertThat(deployment.perform(step[0]))
                            .as("%s of %s, line %d: %s", part, name, i + 1, step[0])
                            .isEqualTo(step.length > 1 ? step[1] : "");
                }
            }
        }
        // Other members would hide the halt or the repair of one replica.
        try (Stream<Path> files = Files.walk(directory)) {
            assertThat(files)
                    .noneMatch(file -> file.getFileName().toString().matches("(fault|damaged)-.*"));
        }
    }

    private static Deployment deploy(String name, Path hosts, String cluster) throws IOException {
        if (name.endsWith("-bank")) {
            return new BankDeployment(hosts, cluster);
        }
        return name.endsWith("-kv")
                ? new KvDeployment(hosts, cluster)
                : new LibraryDeployment(hosts, cluster);
    }

    /** Restores a backup set, or a directory of sets or single backups. */
    private void restore(Path backups, String cluster, boolean isBank) throws IOException {
        for (String node : isBank ? BankDeployment.NODES : List.of("n1")) {
            Path host = Files.createDirectories(directory.resolve(HOSTS).resolve(node));
            List<String> words = new ArrayList<>(List.of("storage", "restore", "--yes"));
            words.addAll(
                    List.of(
                            "--cluster",
                            cluster,
                            "--node",
                            node,
                            "--into",
                            host.resolve("raft").toString()));
            if (isBank) {
                // By default, a backup without a snapshot is padded with a million entries.
                words.addAll(List.of("--keep-voters", "--index-floor=0"));
                Files.writeString(host.resolve("cluster"), cluster);
            } else {
                words.add("--voters=" + node);
            }
            if (Files.exists(backups.resolve("backup-set.manifest"))) {
                words.add(backups.toString());
            } else {
                list(backups).forEach(file -> words.add(backups.resolve(file).toString()));
            }
            StringWriter text = new StringWriter();
            PrintWriter out = new PrintWriter(text);
            int exit = Main.run(Map.of(), out, out, words.toArray(String[]::new));
            assertThat(exit).as("%s printed:%n%s", words, text).isZero();
        }
    }

    private static List<String> list(Path parent) throws IOException {
        try (Stream<Path> files = Files.list(parent)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
