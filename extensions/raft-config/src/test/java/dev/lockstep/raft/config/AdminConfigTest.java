package dev.lockstep.raft.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
    @Tag("slow")
    void runningHostFollowsItsTokenFile() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "first\n");
        RaftHost.Builder builder = withTokenFile(file).hostBuilder();
        Files.writeString(file, "old\n"); // a change before the start is no replaced guard
        try (RaftHost host = builder.start()) {
            String url = host.extension(AdminServer.class).url();
            assertThat(status(url, "old")).isEqualTo(200);
            assertThat(status(url, "first")).isEqualTo(401);

            Files.writeString(directory.resolve("token.also-accepted"), " extra\n");
            Files.writeString(file, " new\n");
            await().atMost(Duration.ofSeconds(30)).until(() -> status(url, "new") == 200);
            assertThat(status(url, "extra")).isEqualTo(200);
            assertThat(status(url, "old")).isEqualTo(401);
        }
    }

    @Test
    void codeMayRepeatTheTokenFileOrItsTokenButNotReplaceIt() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "right\n");
        Path other = Files.writeString(directory.resolve("other"), "right\n");
        HostConfig config = withTokenFile(file);
        assertThatNoException().isThrownBy(AdminConfig.builder(config).token("right")::build);
        assertThatNoException().isThrownBy(AdminConfig.builder(config).tokenFile(file)::build);
        assertThatThrownBy(AdminConfig.builder(config).token("wrong")::build)
                .hasMessageContaining("admin.token");
        assertThatThrownBy(AdminConfig.builder(config).tokenFile(other)::build)
                .hasMessageContaining("admin.token");
        assertThatThrownBy(AdminServer.builder().token("right").keepGuards().tokenFile(file)::build)
                .hasMessageContaining("admin.token");
    }

    private HostConfig withTokenFile(Path file) {
        return ConfigLoaderTest.minimal()
                .map(Map.of("admin.listen", 0, "admin.token-file", file))
                .map(Map.of("storage.directory", directory.resolve("data")))
                .map(Map.of("storage.segment-bytes", "64KiB"))
                .map(Map.of("transport.bind-address", "127.0.0.1:0"))
                .load();
    }

    private static int status(String url, String token) throws IOException {
        var http = (HttpURLConnection) URI.create(url + "/v1/resume").toURL().openConnection();
        try {
            http.setRequestProperty("Authorization", "Bearer " + token);
            http.setRequestProperty("Content-Type", "application/json");
            http.setDoOutput(true);
            http.getOutputStream().write("{}".getBytes(UTF_8));
            return http.getResponseCode();
        } finally {
            http.disconnect();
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
