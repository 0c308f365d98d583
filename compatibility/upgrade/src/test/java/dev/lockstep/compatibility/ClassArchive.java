package dev.lockstep.compatibility;

import dev.lockstep.raft.harness.process.ReservedPort;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** A class data sharing archive of a version, which halves the CPU time of starting a JVM. */
final class ClassArchive {
    private static final Path DIRECTORY = Path.of("target", "class-archives").toAbsolutePath();

    private ClassArchive() {}

    /** Returns a version's archive, and creates it if it is missing or older than a jar. */
    static Path of(Version version) throws IOException, InterruptedException {
        Path archive = DIRECTORY.resolve("%08x.jsa".formatted(version.jars().hashCode()));
        create(
                archive,
                version,
                file ->
                        Program.run(
                                List.of(
                                        Version.JAVA,
                                        "-Xshare:dump",
                                        "-XX:+UseSerialGC",
                                        "-XX:SharedClassListFile=" + classList(),
                                        "-XX:SharedArchiveFile=" + file,
                                        "-cp",
                                        version.classPath())));
        return archive;
    }

    /**
     * Lists the classes that a current host loads. An archive skips those that the release lacks.
     */
    private static Path classList() throws IOException, InterruptedException {
        Path list = DIRECTORY.resolve("classes.txt");
        create(list, Version.current(), ClassArchive::runHost);
        return list;
    }

    private static void runHost(Path list) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(DIRECTORY, "host");
        try (var peer = new ReservedPort();
                var client = new ReservedPort();
                var admin = new ReservedPort()) {
            Path configuration =
                    Files.write(
                            directory.resolve("n1.properties"),
                            List.of(
                                    "cluster=classes",
                                    "node=n1",
                                    "peers=n1=127.0.0.1:" + peer.address().getPort(),
                                    "storage.directory=" + directory.resolve("n1"),
                                    "storage.segment-bytes=1MiB",
                                    "client-server.listen=127.0.0.1:" + client.address().getPort(),
                                    "admin.listen=127.0.0.1:" + admin.address().getPort()));
            List<String> command =
                    Version.current()
                            .command(
                                    List.of("-XX:DumpLoadedClassList=" + list),
                                    RowsHost.class.getName(),
                                    configuration);
            try (Program host = new Program(command, directory.resolve("n1.log"))) {
                host.awaitReply();
                host.ask("add name " + host.ask("open-session"));
                host.ask("contents");
                host.finish().requireSuccess();
            }
        }
    }

    private interface Writer {
        void write(Path file) throws IOException, InterruptedException;
    }

    /** The test JVMs share the files, so they take turns. */
    private static synchronized void create(Path file, Version version, Writer writer)
            throws IOException, InterruptedException {
        Files.createDirectories(DIRECTORY);
        try (FileChannel turn =
                FileChannel.open(
                        Path.of(file + ".lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE)) {
            var unused = turn.lock();
            long created = file.toFile().lastModified();
            if (version.jars().stream().anyMatch(jar -> jar.toFile().lastModified() >= created)) {
                Path unfinished = Path.of(file + ".tmp");
                writer.write(unfinished);
                Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }
}
