package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigLoaderTest {
    @TempDir private Path directory;

    static ConfigLoader minimal() {
        return HostConfig.loader()
                .map(
                        Map.of(
                                "cluster",
                                "c",
                                "node",
                                "n1",
                                "peers",
                                "n1=127.0.0.1:1",
                                "storage.directory",
                                "data"));
    }

    static HostConfig load(String key, Object value) {
        return minimal().map(Map.of(key, value)).load();
    }

    @ParameterizedTest
    @CsvSource({
        "election-timeout,2s",
        "electionTimeout,PT2S",
        "ELECTION_TIMEOUT,2000 MS",
        "Lockstep.election.timeout,pt2s",
        "election_timeout,2000 MILLIS"
    })
    void acceptsAnySpellingInTheTurkishLocale(String key, String value) {
        Locale before = Locale.getDefault();
        Locale.setDefault(Locale.forLanguageTag("tr"));
        try {
            assertThat(load(key, value).options().electionTimeout()).hasSeconds(2);
        } finally {
            Locale.setDefault(before);
        }
    }

    @ParameterizedTest
    @CsvSource({"64MiB,67108864", "64 MI,67108864", "1.5kib,1536", "010,10"})
    void parsesSizes(String value, int bytes) {
        assertThat(load("cache-bytes", value).options().cacheBytes()).isEqualTo(bytes);
    }

    @ParameterizedTest
    @CsvSource({
        "election-timeout,1000,ambiguous",
        "election-timeout,1ms,at least",
        "election-timeout,99999999999d,too large",
        "election-timeout,P99999999999D,too large",
        "heartbeat-interval,1s,a third",
        "cache-bytes,64MB,ambiguous",
        "cache-bytes,1.000,ambiguous",
        "cache-bytes,4GiB,too large",
        "cache-bytes,1.5,whole",
        "max-sessions,4294967297,too large",
        "lease-reads,ture,true or false",
        "core-threads,0,at least 1",
        "transport.min-backoff,5s,at least",
        "transport.bind-address,7100,host:port",
        "storage.segment-bytes,1,multiple",
        "storage.directory,'',empty",
        "storage.directory,~/data,plain path",
        "storage.directory,/data # note,plain path",
        "node,n9,this node",
        "peers,n1=a:1 n2=b:2,commas",
        "electon-timeout,2s,election-timeout",
        "segment-bytes,1,storage.segment-bytes",
        "groups.a-b.lease-raeds,true,groups.a-b.lease-reads",
        "groups.a.host-cache-bytes,1,whole host",
        "groups.a.storage.log-bytes,1,whole host",
        "groups.a.cache-bytes,-1,at least"
    })
    void errorsNameKeyAndSource(String key, String value, String reason) {
        assertThatThrownBy(() -> load(key, value))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("'" + key + "' (map)", reason);
    }

    @Test
    void laterSourcesOverrideEarlierOnes() {
        Properties defaults = new Properties();
        defaults.setProperty("app.heartbeat-interval", "50ms");
        Properties properties = new Properties(defaults);
        properties.putAll(Map.of("app.max-sessions", 7, "app.electionTimeout", "9s", "other", "x"));
        RaftOptions options =
                minimal()
                        .properties(properties, "app.")
                        .environment(Map.of("LOCKSTEP_ELECTION_TIMEOUT", "3s", "NODE", "x"))
                        .load()
                        .options();
        assertThat(options.electionTimeout()).hasSeconds(3);
        assertThat(options.heartbeatInterval()).hasMillis(50);
        assertThat(options.maxSessions()).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({
        "PORT,tcp://10.0.0.1:7100",
        "SERVICE_HOST,10.0.0.1",
        "SERVICE_PORT_RAFT,7100",
        "PORT_7100_TCP_ADDR,10.0.0.1",
        "NODE_0_SERVICE_PORT,7100"
    })
    void skipsKubernetesServiceLinks(String name, String value) {
        assertThat(
                        minimal()
                                .environment(Map.of("LOCKSTEP_" + name, value))
                                .load()
                                .transportOptions())
                .isEqualTo(NettyOptions.defaults());
    }

    @Test
    void rejectsOtherUnknownVariablesWithoutTheirValues() {
        assertThatThrownBy(() -> minimal().environment(Map.of("LOCKSTEP_PORT", "7100")))
                .hasMessageContaining("unknown key 'LOCKSTEP_PORT' (environment)");
        assertThatThrownBy(() -> minimal().environment(Map.of("LOCKSTEP_TLS_KEYY", "secret")))
                .hasMessageContaining("'LOCKSTEP_TLS_KEY'")
                .hasMessageNotContaining("secret");
    }

    @Test
    void groupsInheritFromTheHost() {
        HostConfig config =
                minimal()
                        .map(
                                Map.of(
                                        "max-sessions",
                                        7,
                                        "groups",
                                        Map.of("web-host", Map.of("cache-bytes", 5))))
                        .environment(Map.of("LOCKSTEP_GROUPS_WEB_HOST_LEASE_READS", "on"))
                        .load();
        assertThat(config.options("Web.Host"))
                .isEqualTo(
                        RaftOptions.defaults()
                                .with()
                                .maxSessions(7)
                                .cacheBytes(5)
                                .leaseReads(true)
                                .build());
        assertThat(config.options("web")).isEqualTo(config.options());
    }

    @Test
    void suggestsTheFullKeyForAnAbbreviation() {
        assertThat(KeyName.nearest("tls.cert")).isEqualTo("tls.certificate");
        assertThat(KeyName.nearest("group.orders.lease-reads"))
                .isEqualTo("groups.orders.lease-reads");
    }

    @Test
    void readsFilesSavedOnWindows() throws IOException {
        String text =
                String.join(
                        "\r\n",
                        "\uFEFFstorage.directory = link/../data ",
                        "# C:\\dir\\",
                        "peers=n1=127.0.0.1:1,\\",
                        "  n2=[::1]:2",
                        "");
        HostConfig config =
                minimal().file(Files.writeString(directory.resolve("config"), text)).load();
        assertThat(config.directory()).isEqualTo(Path.of("link/../data"));
        assertThat(config.peers()).hasToString("[n1=127.0.0.1:1, n2=[::1]:2]");
    }

    @ParameterizedTest
    @CsvSource({
        "node=n2,different values",
        "NODE=n2,different values",
        "storage.directory=C:\\secret,backslash",
        "secret,key=value"
    })
    void fileErrorsNameTheLine(String line, String reason) throws IOException {
        Path file = Files.writeString(directory.resolve("config"), "node=n1\n" + line);
        assertThatThrownBy(() -> minimal().file(file))
                .hasMessageContainingAll(file + ", line 2", reason)
                .hasMessageNotContaining("secret");
    }

    @Test
    void plaintextBeyondLoopbackMustBeChosen() {
        for (Map<String, ?> exposed :
                List.of(
                        Map.of("peers", List.of("n1=127.0.0.1:1", "n2=192.0.2.1:1")),
                        Map.of("transport.bind-address", "0.0.0.0:1"))) {
            ConfigLoader loader = minimal().map(exposed);
            assertThatThrownBy(loader::load).hasMessageContaining("transport.plaintext=true");
            assertThat(loader.map(Map.of("transport.plaintext", true)).load().tls()).isEmpty();
        }
    }

    @Test
    void combinesKeyStoresAndPemFiles() {
        Path keys = Path.of("keys");
        Path ca = Path.of("ca");
        char[] password = "secret ".toCharArray();
        assertThat(
                        load(
                                        "tls",
                                        Map.of(
                                                "keystore",
                                                keys,
                                                "keystorePassword",
                                                "secret ",
                                                "key-alias",
                                                "a",
                                                "trusted",
                                                ca))
                                .tls())
                .contains(TlsOptions.pkcs12(keys, password).withKeyAlias("a").withTrusted(ca));
        assertThat(
                        load(
                                        "tls",
                                        Map.of(
                                                "certificate",
                                                keys,
                                                "trust-store",
                                                ca,
                                                "trust-store-password",
                                                password))
                                .tls())
                .contains(TlsOptions.of(keys, ca).withTrustStore(ca, password));
        assertThatThrownBy(() -> load("tls", Map.of("key-store", keys, "key", keys)))
                .hasMessageContaining("exclude each other");
        assertThatThrownBy(() -> load("tls.key-store-password", "secret"))
                .hasMessageContaining("without tls.key-store")
                .hasMessageNotContaining("secret");
    }

    @Test
    void pastedPrivateKeyIsNotPrinted() {
        assertThatThrownBy(
                        () ->
                                load(
                                        "tls",
                                        Map.of(
                                                "certificate",
                                                "a",
                                                "trusted",
                                                "b",
                                                "key",
                                                "-----BEGIN secret")))
                .hasMessageContaining("not its contents")
                .hasMessageNotContaining("secret");
    }
}
