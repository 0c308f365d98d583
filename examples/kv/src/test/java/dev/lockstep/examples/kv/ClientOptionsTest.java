package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.examples.kv.command.ClientSettings;
import dev.lockstep.examples.kv.protocol.Password;
import dev.lockstep.examples.kv.server.DirectGroup;
import dev.lockstep.examples.kv.server.KvServer;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

class ClientOptionsTest {
    @TempDir private Path directory;
    private ClientOptions options;

    private ClientSettings load(Map<String, String> environment, String... args)
            throws IOException {
        return load("127.0.0.1", environment, args);
    }

    private ClientSettings load(String bind, Map<String, String> environment, String... args)
            throws IOException {
        options = new ClientOptions();
        CommandLine line = new CommandLine(options);
        ServerConfig sources = Server.configure(line, environment, args);
        line.parseArgs(args);
        return options.load(sources, directory.resolve("raft"), new InetSocketAddress(bind, 0));
    }

    @Test
    void passwordComesFromOptionFileOrEnvironment() throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "\ufeffse$$cret\r\n");
        assertThat(
                        List.of(
                                load(Map.of(), "--requirepass=se$$cret"),
                                load(Map.of(), "--requirepass-file=" + file),
                                load(Map.of("LOCKSTEP_REQUIREPASS", "\ufeffse$$cret"))))
                .allMatch(settings -> settings.password().matches(Payload.of("se$$cret")));
    }

    @Test
    void passwordFollowsItsFileUnlessThatIsInvalid() throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "old");
        Password password = load(Map.of(), "--requirepass-file=" + file).password();

        for (String text : List.of(" two\nlines \n", "x".repeat(1025), "", " \t\n")) {
            Files.writeString(file, text);
            options.polls().forEach(Runnable::run);
            options.polls().forEach(Runnable::run);
            assertThat(password.matches(Payload.of(" two\nlines "))).isTrue();
            assertThat(password.matches(Payload.of("two"))).isFalse();
            assertThat(password.matches(Payload.of("old"))).isFalse();
        }
    }

    @Test
    void blankPasswordFileIsRefused() throws IOException {
        for (String text : List.of("", "\n", " \t\r\n", "\ufeff")) {
            Path file = Files.writeString(directory.resolve("password"), text);
            assertThatThrownBy(() -> load(Map.of(), "--requirepass-file=" + file))
                    .hasMessageContaining("must not be blank");
        }
    }

    @Test
    void passwordIsNeitherAServiceLinkNorAFileOfArguments() throws IOException {
        assertThat(load(Map.of("LOCKSTEP_REQUIREPASS", "tcp://secret")).password())
                .matches(password -> password.matches(Payload.of("tcp://secret")));
        String atFile = "@" + Files.writeString(directory.resolve("file"), "content");
        assertThat(load(Map.of(), "--requirepass", atFile).password())
                .matches(password -> password.matches(Payload.of(atFile)));
    }

    @Test
    void generatedPasswordsSurviveARestartBesideTheDataDirectory() throws Exception {
        Path file = directory.resolve("password");
        Password password = null;
        for (String text : List.of("first", "second")) {
            byte[] hash =
                    MessageDigest.getInstance("SHA-256").digest(Payload.of(text).toByteArray());
            Files.writeString(file, text);
            Files.writeString(
                    directory.resolve("password.generated"), HexFormat.of().formatHex(hash));
            password = load(Map.of(), "--requirepass-file=" + file).password();
        }
        assertThat(password.matches(Payload.of("first"))).isTrue();
        assertThat(directory.resolve("raft.generated-passwords")).exists();
        assertThat(directory.resolve("raft")).doesNotExist();
    }

    @Test
    void incompleteOptionsDoNotLeaveThePortUnprotected() {
        assertThatThrownBy(() -> load(Map.of(), "--requirepass="))
                .hasMessageContaining("1 to 1024");
        assertThatThrownBy(() -> load(Map.of(), "--redis-tls-key=k"))
                .hasMessageContaining("together");
        assertThatThrownBy(() -> load(Map.of(), "--requirepass-file="))
                .hasMessageContaining("cannot read");
        assertThatThrownBy(() -> load(Map.of(), "--redis-tls-certificate=", "--redis-tls-key="))
                .hasMessageContaining("TLS for Redis clients");
    }

    @Test
    @Tag("slow")
    void portBeyondLoopbackNeedsBothTlsAndAPassword() throws Exception {
        new KeytoolCertificates(directory).issue("a");
        String certificate = "--redis-tls-certificate=" + directory.resolve("a.crt");
        String key = "--redis-tls-key=" + directory.resolve("a.key");
        assertThatThrownBy(() -> load("0.0.0.0", Map.of(), certificate, key))
                .hasMessageContaining("needs a password (--requirepass-file).");
        assertThatThrownBy(() -> load("::", Map.of(), "--requirepass=secret"))
                .hasMessageContaining("needs TLS");
        assertThat(load("0.0.0.0", Map.of(), certificate, key, "--requirepass=secret").tls())
                .isNotNull();
    }

    @Test
    void unprotectedPortKeepsItsPassword() throws IOException {
        assertThat(load("0.0.0.0", Map.of(), "--redis-unprotected", "--requirepass=a").password())
                .matches(password -> password.matches(Payload.of("a")));
    }

    @Test
    void missingTlsFileIsReportedAsMissing() {
        Path file = directory.resolve("absent.pem");
        assertThatThrownBy(
                        () ->
                                load(
                                        Map.of(),
                                        "--redis-tls-certificate=" + file,
                                        "--redis-tls-key=" + file))
                .hasMessageContaining(file + ": this TLS file does not exist");
    }

    @Test
    @Tag("slow")
    void keyOfAnotherCertificateIsRefused() throws Exception {
        KeytoolCertificates certificates = new KeytoolCertificates(directory);
        certificates.issue("a");
        certificates.issue("b");
        assertThatThrownBy(
                        () ->
                                load(
                                        Map.of(),
                                        "--redis-tls-certificate=" + directory.resolve("a.crt"),
                                        "--redis-tls-key=" + directory.resolve("b.key")))
                .hasMessageContaining("b.key can't be used: its key does not match");
    }

    @Test
    @Tag("slow")
    void jedisConnectsOnlyWithTls() throws Exception {
        new KeytoolCertificates(directory).issue("localhost");
        Path certificate = directory.resolve("localhost.crt");
        ClientSettings settings =
                load(
                        Map.of(),
                        "--requirepass=secret",
                        "--redis-tls-certificate=" + certificate,
                        "--redis-tls-key=" + directory.resolve("localhost.key"));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(
                KeyStore.getInstance(
                        directory.resolve("localhost.p12").toFile(), "secret".toCharArray()));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        KvStore store = new KvStore();
        try (KvServer server =
                        KvServer.start(
                                new DirectGroup(store, Clock.SYSTEM),
                                store,
                                Clock.SYSTEM,
                                new InetSocketAddress("localhost", 0),
                                settings);
                Jedis client =
                        new Jedis(
                                "localhost",
                                server.port(),
                                20_000,
                                true,
                                tls.getSocketFactory(),
                                null,
                                null);
                Jedis plaintext = new Jedis("localhost", server.port())) {
            assertThat(client.auth("secret")).isEqualTo("OK");
            assertThat(client.incr("n")).isEqualTo(1);
            assertThatThrownBy(() -> plaintext.auth("secret"))
                    .isInstanceOf(JedisConnectionException.class);
        }
    }
}
