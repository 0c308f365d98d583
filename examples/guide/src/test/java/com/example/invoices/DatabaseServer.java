package com.example.invoices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A PostgreSQL or MariaDB server of the test's own, which ends a transaction that is idle for 5 s.
 */
final class DatabaseServer implements AutoCloseable {
    final String url;
    private final Path log;
    private final Process process;

    DatabaseServer(String kind, Path directory, int port) throws IOException, InterruptedException {
        log = directory.resolve("database.log");
        Path data = Files.createDirectory(directory.resolve("database"));
        if (kind.equals("postgresql")) {
            url = "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=test";
            List<String> user = List.of();
            if (System.getProperty("user.name").equals("root")) { // whom PostgreSQL refuses
                user = List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups");
                Files.setPosixFilePermissions(
                        directory, PosixFilePermissions.fromString("rwx--x--x"));
                Files.setOwner(
                        data,
                        data.getFileSystem()
                                .getUserPrincipalLookupService()
                                .lookupPrincipalByName("nobody"));
            }
            finish(
                    start(
                            user,
                            "initdb",
                            "--no-sync",
                            "--username=test",
                            "--auth=trust",
                            data.toString()));
            process =
                    start(
                            user,
                            "postgres",
                            "-D",
                            data.toString(),
                            "--port=" + port,
                            "--listen_addresses=127.0.0.1",
                            "--unix_socket_directories=",
                            "--fsync=off",
                            "--idle_in_transaction_session_timeout=5s");
        } else {
            url =
                    "jdbc:mariadb://127.0.0.1:"
                            + port
                            + "/shop?user=test&createDatabaseIfNotExist=true&sslMode=disable";
            process =
                    start(
                            List.of(),
                            "mariadbd",
                            "--no-defaults",
                            "--datadir=" + data,
                            "--user=" + System.getProperty("user.name"),
                            "--port=" + port,
                            "--bind-address=127.0.0.1",
                            "--socket=" + data.resolve("socket"),
                            "--skip-grant-tables",
                            "--innodb-log-file-size=8M",
                            "--idle-transaction-timeout=5");
        }
    }

    private Process start(List<String> prefix, String program, String... arguments)
            throws IOException {
        Optional<Path> found = find(program);
        if (System.getenv("CI") == null) {
            assumeTrue(found.isPresent(), program + " is not installed");
        }
        List<String> command = new ArrayList<>(prefix);
        command.add(
                found.orElseThrow(() -> new IOException(program + " is not installed")).toString());
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .directory(log.getParent().toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Debian keeps these programs off a user's path. */
    private static Optional<Path> find(String program) {
        return Stream.concat(
                        Stream.ofNullable(new File("/usr/lib/postgresql").listFiles())
                                .flatMap(Stream::of)
                                .sorted()
                                .map(version -> version + "/bin"),
                        Stream.of(("/usr/sbin:" + System.getenv("PATH")).split(":", -1)))
                .map(folder -> Path.of(folder, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    private void finish(Process step) throws IOException, InterruptedException {
        assertThat(step.waitFor()).as(Files.readString(log)).isZero();
    }

    boolean isUp() throws IOException {
        try (Connection connection = DriverManager.getConnection(url)) {
            return connection.isValid(0);
        } catch (SQLException e) {
            assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
            return false;
        }
    }

    @Override
    public void close() {
        process.destroy();
        process.onExit().join();
    }
}
