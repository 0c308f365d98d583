package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that the release's keys, metrics, commands and flags remain, apart from {@link Breaks}.
 */
class ReleasedNamesIT {
    private static final String FLAG = "(?<![\\w-])(--?[a-zA-Z][\\w.-]*\\w|-\\w)";
    private static final String METRICS = "docs/reference/metrics.md";
    private static final String SPRING =
            "extensions/raft-spring-boot-starter/src/main/resources/META-INF/spring-configuration-metadata.json";

    @Test
    void namesRemain() throws Exception {
        Set<String> released = names(Release.source(), Release.version());
        assertThat(released).contains("members add --learner", "storage restore --into");
        released.removeAll(names(Breaks.ROOT, Version.current()));

        // The prefix keeps one source's name from hiding the loss of another's.
        Breaks.assertListed(
                Breaks.Kind.NAME,
                released.stream().map(name -> name.replaceFirst("^\\w+: ", "")).toList());
    }

    /** Each of the files is compared with the code by a test of its own module. */
    private static Set<String> names(Path root, Version version) throws Exception {
        Set<String> names = new TreeSet<>(commandsAndFlags(version));
        String keys = Files.readString(root.resolve("docs/reference/configuration.md"));
        add(names, "key", keys, "(?m)^\\| `([a-z][^`=]*)`"); // with =, it is an example
        add(names, "spring", Files.readString(root.resolve(SPRING)), "\"name\": \"([^\"]+)\"");
        String metrics = Files.readString(root.resolve(METRICS));
        String metric = "(?m)^\\| `(lockstep\\.[^`]+)` \\| ";
        for (String type :
                Set.copyOf(Text.matches(metrics, "(?m)^\\| `lockstep\\.[^`]+` \\| (\\w+) \\|"))) {
            add(names, type, metrics, metric + type + " ");
        }
        add(names, "kv", version.run("dev.lockstep.examples.kv.Server", "--help"), FLAG);
        add(names, "harness", version.run("dev.lockstep.raft.harness.cli.Main", "--help"), FLAG);
        return names;
    }

    private static void add(Set<String> names, String source, String text, String regex) {
        List<String> found = Text.matches(text, regex);
        assertThat(found).as("the names of %s", source).isNotEmpty();
        found.forEach(name -> names.add(source + ": " + name));
    }

    /** The completion script has one function for each command, which lists its flags. */
    private static List<String> commandsAndFlags(Version version) throws Exception {
        List<String> names = new ArrayList<>();
        String script = version.run(Version.COMMAND, "completion");
        for (String function : Text.matches(script, "(?s)\nfunction _picocli_lockstep_?(.*?)\n}")) {
            String command = function.substring(0, function.indexOf('(')).replace('_', ' ');
            String flags = String.join(" ", Text.matches(function, "local (?:flag|arg)_opts=(.*)"));
            Text.matches(flags, FLAG).forEach(flag -> names.add((command + " " + flag).strip()));
        }
        return names;
    }
}
