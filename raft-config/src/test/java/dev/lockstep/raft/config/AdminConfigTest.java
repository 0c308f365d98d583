package dev.lockstep.raft.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdminConfigTest {
    @TempDir Path directory;

    @Test
    @Tag("slow")
    void listenAloneStartsTheEndpoint() throws IOException {
        HostConfig config =
                ConfigLoaderTest.minimal()
                        .map(
                                Map.of(
                                        "admin.listen",
                                        0,
                                        "storage.directory",
                                        directory,
                                        "storage.segment-bytes",
                                        "64KiB",
                                        "transport.bind-address",
                                        "127.0.0.1:0"))
                        .load();
        try (RaftHost host = config.hostBuilder().start();
                InputStream in =
                        URI.create(host.extension(AdminServer.class).url() + "/metrics")
                                .toURL()
                                .openStream()) {
            assertThat(in).asString(UTF_8).contains("lockstep_groups{");
        }
    }

    @Test
    void invalidValuesFailAtLoadTime() throws IOException {
        Path blank = Files.writeString(directory.resolve("token"), "\n");
        Map.of(
                        "admin.listen",
                        "localhost",
                        "admin.advertise",
                        "http://a/b",
                        "admin.allowed-hosts",
                        "*",
                        "admin.token-file",
                        blank.toString())
                .forEach(
                        (key, value) ->
                                assertThatThrownBy(
                                                () ->
                                                        ConfigLoaderTest.minimal()
                                                                .map(Map.of("admin.listen", 0))
                                                                .map(Map.of(key, value))
                                                                .load())
                                        .hasMessageContaining(key));
    }
}
