package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the released keys, metrics, commands and flags still exist. */
class ReleasedNamesIT {
    private static final String FLAG = "(?<![\\w-])(--?[a-zA-Z][\\w.-]*\\w|-\\w)";

    /** Each of these files is compared with the code by a test of its own module. */
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    docs/reference/configuration.md; (?m)^\\| `([a-z][^`]*)`
                    docs/reference/metrics.md; (?m)^\\| `(lockstep\\.[^`]+` \\| \\w+) \\|
                    raft-spring-boot-starter/src/main/resources/META-INF/spring-configuration-metadata.json; "name": "([^"]+)"
                    """)
    void keysAndMetricsRemain(String file, String regex) throws Exception {
        String after = Files.readString(Modules.resolve(Modules.CURRENT, file));
        assertThat(Names.in(after, regex)).containsAll(Names.released(file, regex));
    }

    @Test
    void commandsAndTheirFlagsRemain() throws Exception {
        List<String> released = new ArrayList<>();
        for (Release release : Names.RELEASES) {
            released.addAll(commandsAndFlags(release.version()));
        }
        assertThat(released)
                .contains("members_add --learner", "storage_restore --into", "witness --config");
        assertThat(commandsAndFlags(Version.current())).containsAll(released);
    }

    @ParameterizedTest
    @CsvSource({
        "example-kv, dev.lockstep.examples.kv.Server",
        "raft-harness, dev.lockstep.raft.harness.cli.Main"
    })
    void flagsRemain(String artifact, String main) throws Exception {
        Version current = Version.current();
        List<String> flags = Names.in(current.run(main, "--help"), FLAG);
        for (Release release : Names.RELEASES) {
            String before = current.with(artifact, release.version()).run(main, "--help");
            assertThat(flags).containsAll(Names.in(before, FLAG));
        }
    }

    /** The completion script has one function for each command, which lists its flags. */
    private static List<String> commandsAndFlags(Version version) throws Exception {
        List<String> names = new ArrayList<>();
        String script = version.run(Version.COMMAND, "completion");
        for (String function : Names.in(script, "(?s)\nfunction _picocli_lockstep_?(.*?)\n}")) {
            String command = function.substring(0, function.indexOf('('));
            String flags = String.join(" ", Names.in(function, "local (?:flag|arg)_opts=(.*)"));
            Names.in(flags, FLAG).forEach(flag -> names.add(command + " " + flag));
        }
        return names;
    }
}
