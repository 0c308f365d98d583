package dev.lockstep.raft.config;

import static dev.lockstep.raft.config.ConfigLoaderTest.minimal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.transport.netty.NettyOptions;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the manual's key tables against the loader, and the loader against the options. */
class ConfigurationReferenceTest {
    private static final Path PAGE = Path.of("../../docs/reference/configuration.md");

    private static Map<String, String> documentedDefaults() throws IOException {
        String page = Files.readString(PAGE);
        return Pattern.compile("(?m)^\\| `(.+?)` \\| (.+?) \\| .+ \\|$")
                .matcher(page.substring(page.indexOf("## Keys")))
                .results()
                .collect(Collectors.toMap(row -> row.group(1), row -> row.group(2)));
    }

    @Test
    void listsEveryKey() throws IOException {
        List<String> keys = new ArrayList<>(documentedDefaults().keySet());
        List<String> tls = keys.stream().filter(key -> key.startsWith("tls.")).toList();
        // The table of TLS keys is printed once, after a list of the other prefixes.
        Pattern.compile("(?m)^- `(.+\\.)tls\\.\\*`")
                .matcher(Files.readString(PAGE))
                .results()
                .forEach(prefix -> tls.forEach(key -> keys.add(prefix.group(1) + key)));

        assertThat(keys).containsExactlyInAnyOrderElementsOf(Keys.ALL);
    }

    @Test
    void settingTheDocumentedDefaultsChangesNothing() throws IOException {
        Map<String, String> literals = new HashMap<>(documentedDefaults());
        literals.values().removeIf(value -> !value.startsWith("`"));
        literals.replaceAll((key, value) -> value.replace("`", ""));
        assertThat(literals.keySet()).containsAll(Keys.PER_GROUP);
        ConfigLoader loader =
                minimal().map(Map.of("tls.certificate", "a", "tls.key", "b", "tls.trusted", "c"));
        loader.map(Map.of("client-server.listen", "127.0.0.1:0", "backup.directory", "sets"));
        HostConfig implicit = loader.load();
        HostConfig explicit = loader.map(literals).load();

        assertThat(explicit.options()).isEqualTo(RaftOptions.defaults());
        assertThat(explicit.transportOptions()).isEqualTo(NettyOptions.defaults());
        // A guard that is set explicitly differs only in that code cannot turn it off.
        assertThat(explicit.clientServer().orElseThrow())
                .usingRecursiveComparison()
                .ignoringFields("keepsClientCertificates", "forbidsPlaintext")
                .isEqualTo(
                        implicit.clientServer()
                                .orElseThrow()
                                .plaintext(false)
                                .clientCertificates(true));
        assertThat(explicit.tls()).isEqualTo(implicit.tls());
        assertThat(explicit.hostBuilder())
                .usingRecursiveComparison()
                .comparingOnlyFields(
                        "stallTimeout",
                        "storage.segmentBytes",
                        "storage.logBytes",
                        "storage.snapshotBytesPerSecond")
                .isEqualTo(implicit.hostBuilder());
    }

    @Test
    void everyOptionHasAKeyThatSetsIt() throws Exception {
        checkComponents("", HostConfig::options);
        checkComponents("transport.", HostConfig::transportOptions);
    }

    private static void checkComponents(String prefix, Function<HostConfig, Record> options)
            throws Exception {
        Record defaults = options.apply(minimal().load());
        for (RecordComponent component : defaults.getClass().getRecordComponents()) {
            String value = otherThan(component.getAccessor().invoke(defaults));
            Record changed =
                    options.apply(ConfigLoaderTest.load(prefix + component.getName(), value));
            assertThat(component.getAccessor().invoke(changed).toString().replace("/", ""))
                    .as(component.getName())
                    .isEqualTo(value);
        }
    }

    private static String otherThan(Object value) {
        if (value instanceof Duration time) {
            return time.isZero() ? "PT1H" : time.plusMillis(1).toString();
        } else if (value instanceof Number number) {
            return String.valueOf(number.longValue() == 0 ? 1 : number.longValue() - 1);
        }
        return value instanceof Boolean flag ? String.valueOf(!flag) : "127.0.0.1:2";
    }

    @Test
    void theExampleLoads() throws IOException {
        Properties example = new Properties();
        example.load(new StringReader(Files.readString(PAGE).split("```(properties)?", -1)[1]));
        assertThat(HostConfig.loader().properties(example).load().options("orders").snapshotBytes())
                .isEqualTo(256 << 20);
    }
}
