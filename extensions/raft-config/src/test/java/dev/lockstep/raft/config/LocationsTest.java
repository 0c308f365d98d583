package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LocationsTest {
    private static ConfigLoader loader(String directory) {
        return HostConfig.loader()
                .map(Map.of("cluster", "c", "node", "n1", "peers", "n1=127.0.0.1:9"))
                .map(Map.of("storage.directory", directory));
    }

    @ParameterizedTest
    @CsvSource({
        "file:/var/a,/var/a",
        "file:///var/a/,/var/a",
        "FILE://localhost/var/a,/var/a",
        "file:./a,./a",
        "file:a,a",
        "file:/a%20b+c d,/a b+c d",
        "a%20b,a%20b"
    })
    void fileLocationNamesItsPath(String location, String path) {
        assertThat(loader(location).load().directory()).isEqualTo(Path.of(path));
    }

    @ParameterizedTest
    @CsvSource({
        "file://var/a,host name",
        "file://./a,host name",
        "file:,no path",
        "file:~/a,not interpreted",
        "file:/100%,%25",
        "file:/a%0Ab,control character",
        "classpath:a,only the file system",
        "optional:file:/a,only the file system",
        "s3://bucket/a,only the file system"
    })
    void otherLocationsAreRejected(String location, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(loader(location)::load)
                .withMessageContainingAll("storage.directory", message);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void dataUnderTheLiteralPathStaysInUse(@TempDir Path working) throws IOException {
        Path intended = Files.createDirectory(working.resolve("data"));
        String location = "file:" + intended;
        Path literal = Files.createDirectories(working.resolve(location));
        assertThat(Locations.dataDirectory(location, working)).isEqualTo(intended);

        Files.createFile(literal.resolve("identity"));
        assertThat(Locations.dataDirectory(location, working)).isEqualTo(literal);

        Files.createFile(intended.resolve("identity"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Locations.dataDirectory(location, working))
                .withMessageContainingAll("both", literal.toString());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\u201c/a\u201d",
                "\u2018a\u2019",
                "\u201ea\u201c",
                "\u00aba\u00bb",
                "`a`",
                "/a\"",
                "$HOME/a",
                "/a/$USER",
                "$(pwd)/a",
                "%APPDATA%/a",
                "{{ dir }}",
                "/a ; note",
                "/a; note",
                "/a\u00a0# note",
                "/a // note",
                "/a;",
                "=/a",
                "\ufeff/a",
                "/a\u200b"
            })
    void foreignSyntaxIsRejectedInPathsAndNames(String value) {
        for (String key :
                List.of(
                        "storage.directory",
                        "storage.snapshot-directory",
                        "backup.directory",
                        "admin.token-file",
                        "admin.advertise",
                        "client-server.listen",
                        "admin.allowed-hosts")) {
            ConfigLoader loader =
                    loader("a").map(Map.of("admin.listen", "127.0.0.1:0", key, value));
            assertThatIllegalArgumentException()
                    .isThrownBy(loader::load)
                    .withMessageContainingAll(key, "not interpreted");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/a b/c", "/o'neil/a", "/c$/a", "/a#1", "/a;b", "/PROGRA~1", "/50%/a"})
    void unusualButPlainPathsAreAccepted(String path) {
        assertThat(loader(path).load().directory()).isEqualTo(Path.of(path));
    }

    @ParameterizedTest
    @ValueSource(strings = {"$HOME/a", "a ; note", "a # note", "'a'"})
    void existingDirectoryWithForeignSyntaxStaysInUse(String name, @TempDir Path working)
            throws IOException {
        Path literal = Files.createDirectories(working.resolve(name));
        assertThat(Locations.dataDirectory(name, working)).isEqualTo(Path.of(name));
        assertThat(Locations.path(literal + "/new", working)).isEqualTo(literal.resolve("new"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Locations.path(literal + "/$NEW", working));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a ", "a\r", "a\tb"})
    @DisabledOnOs(OS.WINDOWS)
    void dataUnderANameWithWhiteSpaceStaysInUse(String name, @TempDir Path working)
            throws IOException {
        Path literal = Files.createDirectory(working.resolve(name));
        Files.createFile(literal.resolve("identity"));
        assertThat(Locations.dataDirectory(name, working)).isEqualTo(literal);
    }

    @Test
    void emptyFilesTurnTlsOffButNotTheLoopbackCheck() {
        ConfigLoader loader =
                loader("a").map(Map.of("tls.certificate", "", "tls.protocols", "TLSv1.3"));
        assertThat(loader.load().tls()).isEmpty();
        loader.map(Map.of("transport.bind-address", "0.0.0.0:9"));
        assertThatIllegalArgumentException()
                .isThrownBy(loader::load)
                .withMessageContaining("without TLS");
        loader.map(Map.of("tls.trusted", "ca.crt"));
        assertThatIllegalArgumentException()
                .isThrownBy(loader::load)
                .withMessageContaining("empty");
    }
}
